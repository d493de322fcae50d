//! The built-in monitor's reads over IPMI. A poll of a healthy server starts two programs: one for the sensors, and one that
//! asks whether the event log has changed.

use std::sync::Arc;
use std::time::Duration;

use pitlane_model::locks::MutexExt;
use pitlane_model::monitor::event_log::{LogEvent, LogPage, LogPosition};
use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::on_off::OnOff;

use super::parse::no_sensors_error;
use super::sel_cursor::SelCursor;
use super::sel_records::{self, SelOverview, SelRecord};
use super::sensors::SensorDirectory;
use super::{IpmiClient, IpmiCommand, IpmiInvocation, stdout_if_successful};
use crate::bmc::INVENTORY_TIMEOUT;
use crate::bmc::error::BmcError;

/// The deadline for a handful of requests. FreeIPMI itself gives up on a silent BMC after 20 s.
const OVERVIEW_TIMEOUT: Duration = Duration::from_secs(30);
/// The size limit for a dump of the log, at about 110 bytes a record. The largest logs hold 4096 records.
const LOG_OUTPUT_MAX: usize = 2 << 20;
/// The highest id that a record can have.
const RECORD_ID_MAX: u16 = 0xfffe;

const WATCHED_TYPES: &str = "--sensor-types=Temperature,Fan,Power_Supply,Power_Unit,Cooling_Device,Memory,Drive_Slot";
/// One record can define a row of sensors, such as all drive slots. Without this option only the first is read.
pub(super) const SHARED_SENSORS: &str = "--shared-sensors";
pub(super) const SENSOR_DEFINITIONS: IpmiCommand =
    ("ipmi-sensors", &["--verbose", SHARED_SENSORS, WATCHED_TYPES, "--sdr-cache-recreate"]);
pub(super) const SENSOR_READINGS: IpmiCommand = (
    "ipmi-sensors",
    &[
        "--comma-separated-output",
        "--no-header-output",
        "--output-event-bitmask",
        SHARED_SENSORS,
        WATCHED_TYPES,
        "--sdr-cache-recreate",
    ],
);
/// Its requests are on stdin. `ipmi-sel --info` would not do: it shows no record, so it cannot tell a log that has grown
/// from one that was cleared and refilled.
pub(super) const LOG_OVERVIEW: IpmiCommand = ("ipmi-raw", &[]);
pub(super) const LOG_RECORDS: IpmiCommand = ("ipmi-sel", &["--hex-dump", "--ignore-sdr-cache"]);
/// The monitor's commands that have all their requests in their arguments.
pub(super) const MONITOR_COMMANDS: [IpmiCommand; 3] = [SENSOR_DEFINITIONS, SENSOR_READINGS, LOG_RECORDS];

/// What a client remembers between polls to spare the BMC. Losing it costs only requests.
#[derive(Default)]
pub(super) struct MonitorCache {
    sensors: Option<Arc<SensorDirectory>>,
    /// The parts that were not good at the last poll, if the server was on then.
    suspects_while_on: Vec<(String, PartHealth)>,
    was_off: bool,
}

impl IpmiClient {
    /// Reads all watched sensors.
    ///
    /// # Errors
    /// See [`BmcError`].
    pub(in crate::bmc) async fn read_summary(&self) -> Result<PartReadings, BmcError> {
        let output = stdout_if_successful(SENSOR_READINGS.0, self.run_with_sdr_cache(SENSOR_READINGS).await?)?;
        let mut parts = match self.cached_sensors().map(|sensors| sensors.parse_readings(&output)) {
            Some(Ok(parts)) => parts,
            // The sensors may have changed with the hardware or the firmware.
            _ => match self.read_sensor_directory().await? {
                Some(sensors) => sensors.parse_readings(&output)?,
                None => SensorDirectory::without_definitions().parse_readings(&output)?,
            },
        };
        if self.is_off_or_starting(&parts).await {
            for part in parts.iter_mut().filter(|part| is_suspect_while_off(part)) {
                part.health = PartHealth::Unknown;
                part.text = "the server is off or starting".to_owned();
            }
        }
        Ok(PartReadings { parts, ..PartReadings::default() })
    }

    /// # Errors
    /// Always, without asking the BMC: [`Self::read_summary`] has all that IPMI shows.
    pub(in crate::bmc) async fn read_details(&self) -> Result<PartReadings, BmcError> {
        Err(BmcError::NoDetailsOverIpmi)
    }

    /// Reads the entries after `position`; without one, only the position of the log's end.
    ///
    /// # Errors
    /// See [`BmcError`]. A full log is an error once its entries have been read, since it misses further faults.
    pub(in crate::bmc) async fn read_event_log(&self, position: Option<&LogPosition>) -> Result<LogPage, BmcError> {
        let cursor = position.and_then(SelCursor::from_position);
        let log = self.read_log_overview(cursor.as_ref().and_then(|cursor| cursor.last.as_ref())).await?;
        let Some(cursor) = cursor else { return Ok(SelCursor::at_end_of_log(&log).to_page(Vec::new(), false)) };
        if log.last == cursor.last && cursor.has_stopped_recording(&log) {
            return Err(BmcError::EventLogFull);
        }
        if log.last == cursor.last || log.last.is_none() {
            return Ok(cursor.read_page(&log, &[], &SensorDirectory::default()));
        }
        let records = cursor.select_new_records(self.read_records_from_cursor(&cursor, &log).await?);
        let sensors = match self.cached_sensors() {
            Some(sensors) => sensors,
            None => self.read_sensor_directory().await?.ok_or_else(no_sensors_error)?,
        };
        let mut page = cursor.read_page(&log, &records, &sensors);
        if page.events.iter().any(is_fan_fault) && self.is_server_off().await {
            drop_open_fan_faults(&mut page.events);
        }
        Ok(page)
    }

    /// Asks for the power state only if it could explain a reading that is new.
    async fn is_off_or_starting(&self, parts: &[PartReading]) -> bool {
        let suspects = parts.iter().filter(|part| is_suspect_while_off(part));
        let suspects: Vec<(String, PartHealth)> = suspects.map(|part| (part.name.clone(), part.health)).collect();
        let is_known = self.monitor_cache.lock_ignoring_poison().suspects_while_on == suspects;
        let needs_power_state = !suspects.is_empty() && !is_known;
        let is_off = needs_power_state && self.is_server_off().await;
        let mut cache = self.monitor_cache.lock_ignoring_poison();
        // At the first poll after the server was switched on, its fans may not have spun up.
        let is_off_or_starting = std::mem::replace(&mut cache.was_off, is_off) || is_off;
        cache.suspects_while_on = if is_off_or_starting { Vec::new() } else { suspects };
        is_off_or_starting
    }

    /// A BMC that does not tell its power state must not hide a fault, so its server counts as on. So does a server
    /// whose helper answers.
    async fn is_server_off(&self) -> bool {
        self.helper.is_none() && self.read_status().await.is_ok_and(|status| status.power == Some(OnOff::Off))
    }

    fn cached_sensors(&self) -> Option<Arc<SensorDirectory>> {
        self.monitor_cache.lock_ignoring_poison().sensors.clone()
    }

    /// `None` if FreeIPMI gives up before it has printed a definition.
    async fn read_sensor_directory(&self) -> Result<Option<Arc<SensorDirectory>>, BmcError> {
        let output = self.run_with_sdr_cache(SENSOR_DEFINITIONS).await?;
        // A failure with a message, such as a timeout, may pass. FreeIPMI ends in silence at a sensor that it never gets past.
        let has_given_up = output.rc != 0 && output.stderr.trim().is_empty();
        if has_given_up && output.stdout.is_empty() {
            return Ok(None);
        }

        let sensors = Arc::new(if has_given_up {
            SensorDirectory::from_partial_verbose_output(&output.stdout)?
        } else {
            SensorDirectory::from_verbose_output(&stdout_if_successful("ipmi-sensors --verbose", output)?)?
        });
        self.monitor_cache.lock_ignoring_poison().sensors = Some(sensors.clone());
        Ok(Some(sensors))
    }

    async fn read_log_overview(&self, known: Option<&SelRecord>) -> Result<SelOverview, BmcError> {
        let input = sel_records::format_overview_requests(known);
        let invocation = IpmiInvocation {
            input: &input,
            record_id: known.map(SelRecord::id),
            ..IpmiInvocation::new(LOG_OVERVIEW, OVERVIEW_TIMEOUT)
        };
        sel_records::parse_overview(&stdout_if_successful(LOG_OVERVIEW.0, self.run_command(invocation).await?)?)
    }

    /// Reads from the known record if it is still in its place, and otherwise the whole log.
    async fn read_records_from_cursor(
        &self,
        cursor: &SelCursor,
        log: &SelOverview,
    ) -> Result<Vec<SelRecord>, BmcError> {
        let holds_last = |records: &[SelRecord]| log.last.is_some_and(|last| records.contains(&last));
        if let Some(known) = cursor.last.filter(|known| log.at_known_id == Some(*known) && known.id() > 0) {
            let records = self.read_records(Some(known.id())).await?;
            // The range misses records if the ids have started again at 1.
            if records.first() == Some(&known) && holds_last(&records) {
                return Ok(records);
            }
        }
        let records = self.read_records(None).await?;
        // Part of a log must not be taken for a log that was cleared: its old entries would count as new.
        let incomplete =
            || BmcError::BadResponse("its event log is incomplete, or changed while it was read".to_owned());
        holds_last(&records).then_some(records).ok_or_else(incomplete)
    }

    async fn read_records(&self, first_id: Option<u16>) -> Result<Vec<SelRecord>, BmcError> {
        let range = first_id.map(|id| format!("--display-range={id}-{RECORD_ID_MAX}"));
        let range = range.as_deref();
        let invocation = IpmiInvocation {
            extra_args: range.as_slice(),
            record_id: first_id,
            output_max: LOG_OUTPUT_MAX,
            ..IpmiInvocation::new(LOG_RECORDS, INVENTORY_TIMEOUT)
        };
        sel_records::parse_hex_dump(&stdout_if_successful(LOG_RECORDS.0, self.run_command(invocation).await?)?)
    }
}

/// Whether the reading may be due to the server being off. Power supplies are monitored on standby power too.
fn is_suspect_while_off(part: &PartReading) -> bool {
    part.health != PartHealth::Good && part.class != PartClass::PowerSupply
}

fn is_fan_fault(event: &LogEvent) -> bool {
    event.class == PartClass::Fan && event.health != PartHealth::Good
}

/// Removes the fan faults that have not ended. The fans of a server that is off stand still.
fn drop_open_fan_faults(events: &mut Vec<LogEvent>) {
    let mut ended: Vec<String> = Vec::new();
    events.reverse();
    events.retain(|event| {
        if event.class == PartClass::Fan && event.health == PartHealth::Good {
            ended.push(event.part.clone());
        }
        !is_fan_fault(event) || ended.contains(&event.part)
    });
    events.reverse();
}
