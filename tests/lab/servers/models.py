"""The sensors of Dell's, HPE's and Supermicro's servers, and what they show when a part breaks.

Only data. tests/data/servers/README.md says which of it was seen on real servers.
"""
import dataclasses

from alarms.machine import Sensor

TEMPERATURE, FAN, SUPPLY, MEMORY, DRIVE = 0x01, 0x04, 0x08, 0x0c, 0x0d  # sensor types
PRESENCE, AVAILABILITY, REDUNDANCY, SPECIFIC = 0x08, 0x0a, 0x0b, 0x6f  # event/reading types
CELSIUS, WATTS, RPM = 0x01, 0x06, 0x12
BOARD, CPU, POWER, BAY, COOLING, MODULE = 7, 3, 10, 26, 30, 32  # entities

# The state bits of each reading type.
ABSENT, PRESENT = 1 << 0, 1 << 1
RUNNING, POWERED_OFF, OFF_LINE, DEGRADED = 1 << 0, 1 << 2, 1 << 4, 1 << 6
REDUNDANT, REDUNDANCY_LOST, NOT_REDUNDANT = 1 << 0, 1 << 1, 1 << 3
SLOT_EMPTY, SLOT_USED, SUPPLY_FAILED = 0, 1 << 0, 1 << 0 | 1 << 1
MODULE_GOOD, CORRECTABLE, UNCORRECTABLE = 1 << 6, 1 << 0, 1 << 1

# A measurement or state bits, by the sensor's key. None is a sensor without a reading.
Values = dict[str, int | None]


@dataclasses.dataclass
class State:
    """How a server differs from the healthy one."""
    values: Values = dataclasses.field(default_factory=dict)
    is_on: bool = True
    # An error that the firmware writes into the BMC's log without a sensor, and that the kernel counts.
    memory_error: int | None = None


@dataclasses.dataclass
class Server:
    sensors: list[Sensor] = dataclasses.field(default_factory=list)
    healthy: Values = dataclasses.field(default_factory=dict)
    states: dict[str, State] = dataclasses.field(default_factory=dict)

    def add(self, name: str, value: int | None, kind: int, entity: tuple[int, int]) -> Sensor:
        """The key of a sensor is its name, followed by the entity's instance if an earlier sensor has that name too."""
        key = "%s %d" % (name, entity[1]) if name in self.healthy else name
        self.healthy[key] = value
        self.sensors.append(Sensor(len(self.sensors) + 1, name, key, value or 0, kind, entity))
        return self.sensors[-1]

    def add_states(self, name: str, value: int | None, kind: int, entity: tuple[int, int], reading_type: int = SPECIFIC) -> Sensor:
        sensor = self.add(name, value, kind, entity)
        sensor.reading_type = reading_type
        sensor.states = 0b11 if reading_type == PRESENCE else 0xff
        return sensor

    def add_temperature(self, name: str, value: int | None, entity: tuple[int, int], limits: dict[str, int]) -> None:
        sensor = self.add(name, value, TEMPERATURE, entity)
        sensor.unit = CELSIUS
        sensor.limits = limits

    def add_tachometer(self, name: str, value: int | None, factor: int, limits: dict[str, int]) -> None:
        sensor = self.add(name, value, FAN, (BOARD, 1))
        sensor.unit = RPM
        sensor.factor = factor
        sensor.limits = {limit: rpm // factor for limit, rpm in limits.items()}

    def without_readings(self, *kinds: int) -> Values:
        return {sensor.file: None for sensor in self.sensors if sensor.kind in kinds}


def dell() -> Server:
    """A PowerEdge. Its processors share one name, as do its power supplies."""
    server = Server()
    for name, rpm in ("Fan1", 5160), ("Fan2", 5040), ("Fan3", 5160), ("Fan4", None):
        server.add_tachometer(name, rpm, 120, {"lnc": 840, "lc": 480})
    server.add_states("Fan Redundancy", REDUNDANT, FAN, (BOARD, 1), REDUNDANCY)
    server.add_temperature("Inlet Temp", 23, (BOARD, 1), {"unc": 42, "uc": 47})
    for number, celsius in (1, 44), (2, None):
        server.add_temperature("Temp", celsius, (CPU, number), {"unc": 85, "uc": 90})
    for number in 1, 2:
        server.add_states("Status", SLOT_USED, SUPPLY, (POWER, number))
    server.add_states("PS Redundancy", REDUNDANT, SUPPLY, (BOARD, 1), REDUNDANCY)
    for number, bits in (1, MODULE_GOOD), (2, SLOT_EMPTY):
        server.add_states("DIMM A%d" % number, bits, MEMORY, (MODULE, number))
    server.add_states("ECC Corr Err", None, MEMORY, (34, 1))
    for number, bits in (0, SLOT_USED), (1, SLOT_EMPTY):
        server.add_states("Drive %d" % number, bits, DRIVE, (BAY, number + 1))

    server.states = {
        "one-supply": State({"Status 2": None, "PS Redundancy": None}),
        "dead-fan": State({"Fan2": 0, "Fan Redundancy": REDUNDANCY_LOST}),
        "pulled-fan": State({"Fan2": None, "Fan Redundancy": REDUNDANCY_LOST}),
        "failed-supply": State({"Status": SUPPLY_FAILED, "PS Redundancy": REDUNDANCY_LOST}),
        "pulled-supply": State({"Status": SLOT_EMPTY, "PS Redundancy": REDUNDANCY_LOST}),
        "hot-processor": State({"Temp": 95}),
        "warm-room": State({"Inlet Temp": 50}),
        "memory-warning": State({"DIMM A1": MODULE_GOOD | CORRECTABLE}),
        "memory-failure": State({"DIMM A1": MODULE_GOOD | UNCORRECTABLE}),
        "off": State(server.without_readings(FAN, TEMPERATURE, MEMORY, DRIVE), is_on=False),
    }
    return server


def proliant_without_fans_and_supplies() -> Server:
    server = Server()
    server.add_temperature("01-Inlet Ambient", 21, (64, 1), {"uc": 42, "unr": 47})
    for name, number, celsius in ("02-CPU 1", 1, 40), ("03-CPU 2", 2, None):
        server.add_temperature(name, celsius, (65, number), {"uc": 70})
    server.add_states("Fans", REDUNDANT, FAN, (COOLING, 9), REDUNDANCY)
    server.add_states("Power Supplies", REDUNDANT, SUPPLY, (POWER, 3), REDUNDANCY)
    server.add_states("Memory Status", MODULE_GOOD, MEMORY, (BOARD, 1))
    server.states = {
        "failed-supply": State({"Power Supply 1": SUPPLY_FAILED, "Power Supplies": NOT_REDUNDANT}),
        "hot-processor": State({"02-CPU 1": 75}),
        "memory-warning": State({"Memory Status": MODULE_GOOD | CORRECTABLE}),
        "memory-failure": State({"Memory Status": MODULE_GOOD | UNCORRECTABLE}),
    }
    return server


def hpe() -> Server:
    """A ProLiant Gen9 or Gen10. A fan has no tachometer, but a state, a duty cycle and a presence. Bay 1 is empty."""
    server = proliant_without_fans_and_supplies()
    for number in 1, 2, 3, 4:
        name = "Fan %d" % number
        is_empty = number == 1
        server.add_states(name, OFF_LINE if is_empty else RUNNING, FAN, (COOLING, number), AVAILABILITY)
        duty_cycle = server.add(name + " DutyCycle", None if is_empty else 28, FAN, (COOLING, number))
        duty_cycle.limits = {}
        duty_cycle.is_percent = True
        server.add_states(name + " Presence", ABSENT if is_empty else PRESENT, FAN, (COOLING, number), PRESENCE)
    for number in 1, 2:
        server.add_states("Power Supply %d" % number, SLOT_USED, SUPPLY, (POWER, number))

    stopped: Values = {"Fan %d" % number: POWERED_OFF for number in (2, 3, 4)}
    stopped |= {"Fan %d DutyCycle" % number: 0 for number in (2, 3, 4)}
    server.states |= {
        "one-supply": State({"Power Supply 2": SLOT_EMPTY, "Power Supplies": NOT_REDUNDANT, "Fans": NOT_REDUNDANT}),
        "dead-fan": State({"Fan 2": OFF_LINE, "Fan 2 DutyCycle": None, "Fans": NOT_REDUNDANT}),
        "degraded-fan": State({"Fan 2": DEGRADED, "Fans": NOT_REDUNDANT}),
        "pulled-fan": State({"Fan 2": OFF_LINE, "Fan 2 DutyCycle": None, "Fan 2 Presence": ABSENT, "Fans": NOT_REDUNDANT}),
        "off": State(server.without_readings(TEMPERATURE) | stopped | {"Fans": NOT_REDUNDANT}, is_on=False),
    }
    return server


def hpe_gen8() -> Server:
    """A ProLiant up to Gen8. One sensor has both the state and the measurement of a part, and none has its presence."""
    server = proliant_without_fans_and_supplies()
    for number in 1, 2, 3, 4:
        bits = OFF_LINE if number == 1 else RUNNING
        server.add_states("Fan %d" % number, bits, FAN, (BOARD, number), AVAILABILITY).is_percent = True
    for number in 1, 2:
        server.add_states("Power Supply %d" % number, SLOT_USED, SUPPLY, (POWER, number)).unit = WATTS

    server.states["dead-fan"] = State({"Fan 2": OFF_LINE, "Fans": NOT_REDUNDANT})
    return server


def supermicro() -> Server:
    """An X10 or X11 board. It has no sensor for redundancy or for memory errors, and an unused connector has no reading."""
    server = Server()
    for name, number, celsius in ("CPU1 Temp", 1, 40), ("CPU2 Temp", 2, None):
        server.add_temperature(name, celsius, (CPU, number), {"unc": 79, "uc": 82, "unr": 84})
    for number, celsius in (1, 35), (2, None):
        server.add_temperature("P1-DIMMA%d Temp" % number, celsius, (MODULE, number), {"unc": 80, "uc": 85, "unr": 90})
    for name, rpm in ("FAN1", 4200), ("FAN2", 4300), ("FAN3", None), ("FANA", None):
        server.add_tachometer(name, rpm, 100, {"lnc": 700, "lc": 500, "lnr": 300})
    for number in 1, 2:
        server.add_states("PS%d Status" % number, SLOT_USED, SUPPLY, (POWER, number))

    server.states = {
        "one-supply": State({"PS2 Status": None}),
        "dead-fan": State({"FAN2": 0}),
        "failed-supply": State({"PS1 Status": SUPPLY_FAILED}),
        "hot-processor": State({"CPU1 Temp": 83}),
        "memory-warning": State(memory_error=CORRECTABLE),
        "memory-failure": State(memory_error=UNCORRECTABLE),
        "off": State(server.without_readings(TEMPERATURE) | {"FAN1": 0, "FAN2": 0}, is_on=False),
    }
    return server


SERVERS = {"dell": dell(), "hpe": hpe(), "hpe-gen8": hpe_gen8(), "supermicro": supermicro()}
