//! The plain webhook, through which Zabbix, Icinga, Checkmk and other monitoring systems report alerts.
//!
//! A report is answered with 200 only after it is stored durably. A body that is refused is kept for operators to
//! inspect, because most senders do not try again.

mod parse;
mod route;

pub use parse::{ParsedReport, REPORT_BYTES_MAX, parse_report};
pub use route::{ReportInbox, ReportOutcome, ReportRouting, ReportState, report_router};
