"""Runs a server's BMC in ipmi_sim, and reads it with FreeIPMI as the built-in monitor does."""
import socket
import subprocess

import labkit
from alarms import bmc, machine
from servers.models import MEMORY, SPECIFIC, Server, State

# The options are those of src/adapters/bmc/ipmi/monitor.rs.
WATCHED = ["--shared-sensors", "--sensor-types=Temperature,Fan,Power_Supply,Power_Unit,Cooling_Device,Memory,Drive_Slot",
           "--quiet-cache", "--sdr-cache-recreate"]
LOG_OVERVIEW = "00 0a 40\n00 0a 43 00 00 00 00 00 ff\n00 0a 43 00 00 ff ff 00 ff\n"


def set_value(sensor: machine.Sensor, value: int | None, is_logged: bool) -> list[str]:
    address = "0x20 0 %d" % sensor.number
    mask = format(sensor.events, "015b")
    no_events = "0" * 15
    # A discrete sensor of a generic type logs only the state that it enters.
    ends = no_events if sensor.limits is None and sensor.reading_type != SPECIFIC else mask
    scanning = "no-scanning" if value is None else "scanning"
    lines = ["sensor_set_event_support %s %s %s per-state %s %s %s %s"
             % (address, "enable" if is_logged else "disable", scanning, mask, ends, mask, ends)]
    if value is None:
        return lines
    if sensor.limits is not None:
        return lines + ["sensor_set_value %s %d %d" % (address, value // sensor.factor, is_logged)]
    return lines + ["sensor_set_bit %s %d %d %d" % (address, bit, value >> bit & 1, is_logged) for bit in range(8)]


def list_commands(server: Server, state: State) -> list[str]:
    """The BMC starts healthy with an empty log, and then changes to the state."""
    lines = ["mc_setbmc 0x20", "mc_add 0x20 0x20 no-device-sdrs 0x01 0x02 0x10 0x9f 0x002a7c 0x0913", "sel_enable 0x20 1000 0x0a"]
    for sensor in server.sensors:
        reading_type = sensor.reading_type if sensor.limits is None else 0x01
        lines.append("sensor_add 0x20 0 %d 0x%02x 0x%02x" % (sensor.number, sensor.kind, reading_type))
        if sensor.limits:
            watched = "".join(str(int(limit in sensor.limits)) for limit in reversed(machine.LIMITS))
            limits = bmc.hexadecimal(sensor.limits.get(limit, 0) for limit in reversed(machine.LIMITS))
            lines.append("sensor_set_threshold 0x20 0 %d settable %s %s" % (sensor.number, watched, limits))
        lines += set_value(sensor, server.healthy[sensor.file], is_logged=False)
        lines.append("main_sdr_add 0x20 " + bmc.hexadecimal(machine.record(sensor)))
    lines.append("mc_enable 0x20")

    sensors = {sensor.file: sensor for sensor in server.sensors}
    for key, value in state.values.items():
        lines += set_value(sensors[key], value, is_logged=True)
    if state.memory_error:
        offset = state.memory_error.bit_length() - 1
        lines.append("sel_add 0x20 0x02 " + bmc.hexadecimal([0, 0, 0, 0, 0x01, 0, 0x04, MEMORY, 0, SPECIFIC, offset, 0xff, 0xff]))
    return lines


def start(lab: labkit.Lab, name: str, server: Server, state: State) -> str:
    """Returns the BMC's address."""
    ip = "127.0.12.11"
    port = labkit.free_ports(1, socket.SOCK_DGRAM, ip)[0]
    folder = bmc.write(lab, name, ip, port)
    labkit.put(folder / "sim.emu", "\n".join(list_commands(server, state)) + "\n")
    labkit.put(folder / "chassis-power", "%d\n" % state.is_on)
    lab.spawn("bmc", ["ipmi_sim", "-n", "-c", "lan.conf", "-f", "sim.emu", "-s", "state"], cwd=folder)

    address = "%s:%d" % (ip, port)
    labkit.wait_for("the BMC", 30, lambda: lab.must_live("bmc") or run_freeipmi(address, ["ipmi-chassis", "--get-chassis-status"]))
    return address


def run_freeipmi(address: str, command: list[str], requests: str = "") -> str:
    session = ["-D", "LAN_2_0", "-W", "opensesspriv", "-h", address, "-u", bmc.USER, "-p", bmc.PASSWORD, "-l", "user"]
    return subprocess.run(command + session, input=requests, capture_output=True, text=True, timeout=30, check=True).stdout


def read_definitions(lab: labkit.Lab, address: str) -> str:
    return run_freeipmi(address, ["ipmi-sensors", "--verbose", *WATCHED, "--sdr-cache-directory=%s" % lab.dir])


def read_like_monitor(lab: labkit.Lab, address: str) -> dict[str, str]:
    """Returns each output under the name that it has in tests/data/ipmi."""
    columns = ["--comma-separated-output", "--no-header-output", "--output-event-bitmask"]
    return {
        "sensor-readings.txt": run_freeipmi(address, ["ipmi-sensors", *columns, *WATCHED, "--sdr-cache-directory=%s" % lab.dir]),
        "log-overview.txt": run_freeipmi(address, ["ipmi-raw"], LOG_OVERVIEW),
        "log-records.txt": run_freeipmi(address, ["ipmi-sel", "--hex-dump", "--ignore-sdr-cache"]),
        "chassis-status.txt": run_freeipmi(address, ["ipmi-chassis", "--get-chassis-status"]).splitlines(keepends=True)[0],
    }
