//! Parses Request Tracker's JSON leniently: numbers may come as strings, owners as objects, and page counts as `0.0`.

use serde_json::Value;

/// The fields of an RT ticket that pitlane uses.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct RawRtTicket {
    pub number: u64,
    pub subject: String,
    pub status: String,
    /// `None` if nobody has taken the ticket.
    pub owner: Option<String>,
    /// The value of the correlation field.
    pub id: Option<String>,
}

/// Parses a ticket from a search result or from a single read.
pub(crate) fn parse_ticket(body: &Value, correlation_field: &str) -> Option<RawRtTicket> {
    let text = |value: &Value| match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(n) => Some(n.to_string()),
        _ => None,
    };
    let owner = match &body["Owner"] {
        Value::Object(owner) => owner.get("id").and_then(text),
        other => text(other),
    };
    let fields = body["CustomFields"].as_array();
    let value = fields.into_iter().flatten().find(|f| f["name"].as_str() == Some(correlation_field));
    Some(RawRtTicket {
        number: parse_id(&body["id"])?,
        subject: body["Subject"].as_str()?.to_owned(),
        status: body["Status"].as_str()?.to_owned(),
        owner: owner.filter(|who| who != "Nobody" && !who.is_empty()),
        id: value.and_then(|f| f["values"].get(0)).and_then(text),
    })
}

/// Parses an id written as `7` or `"7"`.
pub(crate) fn parse_id(value: &Value) -> Option<u64> {
    match value {
        Value::String(digits) => digits.parse().ok(),
        other => other.as_u64(),
    }
}

pub(crate) fn search_result_items(body: &Value) -> Option<&Vec<Value>> {
    body["items"].as_array()
}

/// The names of the custom fields that a queue's tickets have.
pub(crate) fn custom_field_names(queue: &Value) -> Vec<String> {
    let fields = queue["TicketCustomFields"].as_array();
    fields.into_iter().flatten().filter_map(|f| f["name"].as_str()).map(str::to_owned).collect()
}

pub(crate) fn lifecycle_name(queue: &Value) -> Option<String> {
    queue["Lifecycle"].as_str().map(str::to_owned)
}

/// The statuses to which the ticket can change, according to its lifecycle links.
pub(crate) fn next_statuses(ticket: &Value) -> Vec<String> {
    let links = ticket["_hyperlinks"].as_array().into_iter().flatten();
    let of_lifecycle = links.filter(|link| link["ref"] == "lifecycle");
    of_lifecycle.filter_map(|link| link["to"].as_str()).map(str::to_owned).collect()
}

/// Escapes text for a quoted string in a search query.
pub(crate) fn escape_query_string(text: &str) -> String {
    text.replace('\\', "\\\\").replace('\'', "\\'")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_number_is_a_number_however_it_is_written() {
        assert_eq!(parse_id(&json!("17")), Some(17));
        assert_eq!(parse_id(&json!(17)), Some(17));
        assert_eq!(parse_id(&json!("x")), None);
    }

    #[test]
    fn the_user_nobody_means_no_owner() {
        let body = json!({"id": "1", "Subject": "s", "Status": "open", "Owner": {"id": "Nobody"}, "CustomFields": [
            {"name": "CorrelationId", "values": []}]});
        let raw = parse_ticket(&body, "CorrelationId").expect("a ticket");
        assert_eq!((raw.owner, raw.id), (None, None));
    }

    #[test]
    fn quotes_do_not_end_the_text() {
        assert_eq!(escape_query_string(r"it's \"), r"it\'s \\");
    }
}
