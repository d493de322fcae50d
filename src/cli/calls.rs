//! `pitlane calls`: lists the calls that this program can make to other systems, for audits and for defining its roles.

use pitlane_model::api::call_catalog::ExternalCall;

use super::Printer;
use super::screen::{render_table, table_with_header};

pub(crate) fn print_external_calls(calls: &[ExternalCall], printer: Printer) {
    printer.print_result(calls, || render_calls_table(calls));
}

fn render_calls_table(calls: &[ExternalCall]) -> String {
    let mut rows = table_with_header(["system", "effect", "call", "needs"]);
    for call in calls {
        let what = format!("{} {}", call.method, call.path);
        rows.add_row([call.system.to_string(), call.effect.to_string(), what, call.needs.clone()]);
    }
    render_table(rows)
}
