//! Generates `docs/reference/roles.md` from the source of the route tables and of `AccessRight::required_for`.
//! `PITLANE_BLESS=1` rewrites the page.

use std::collections::BTreeSet;

use regex::Regex;

use super::generated_pages::{assert_page_is_current, read_production_code};

const INTRODUCTION: &str = "\
# Roles

<!-- Generated from the access tables. Run the test roles_page with PITLANE_BLESS=1. -->

The tables give the lowest [role](permissions.md) for each request and route. `technician` and `approve` include
`read`, and `operate` includes all three. `alerts` only delivers alerts.

## Requests

A command needs the role of the request that it sends; `cancel` and `update` send several kinds. In a `conversation`,
the operator's side needs `operate`: answering, marking as read, and replacing the job sheet's link.

| `ask` | role |
|---|---|
";

const ROUTES_HEADING: &str = "
## Routes

| route | role |
|---|---|
";

#[test]
fn the_page_lists_every_request_and_route() {
    let requests = render_requests(&read_production_code("src/model/api"));
    let routes = render_routes(&read_production_code("src/web"));
    let page = format!("{INTRODUCTION}{requests}{ROUTES_HEADING}{routes}");
    assert_page_is_current("docs/reference/roles.md", &page);
}

fn render_requests(code: &str) -> String {
    let (_, function) = code.split_once("pub fn required_for(").expect("requests have rights");
    let (body, _) = function.split_once("\n    }\n").expect("the function ends");
    let arm = compile(r"(?s)(.*?)=> (?:\{\s*)?Self::(\w+)");
    let request = compile(r"RequestKind::(\w+)(?:\(\w+::(\w+)| \{ (\w+): true)?");
    let word_start = compile(r"\B[A-Z]");
    let mut rows = BTreeSet::new();
    for groups in arm.captures_iter(body) {
        let role = lowest_role(&groups[2]);
        for names in request.captures_iter(&groups[1]) {
            let verb = names.get(2).map(|verb| format!(" {}", verb.as_str())).unwrap_or_default();
            let ask = format!("{}{verb}", word_start.replace_all(&names[1], "-$0")).to_lowercase();
            let option = names.get(3).map(|field| format!(" with `{}`", field.as_str())).unwrap_or_default();
            rows.insert(format!("| `{ask}`{option} | {role} |\n"));
        }
    }
    rows.into_iter().collect()
}

fn render_routes(code: &str) -> String {
    let route = compile(r#"\.(get|post|with_webhook_access_rule)\(\s*"(/[^"]*)",\s*(?:Api\((\w+)\)|Open)"#);
    let is_for_programs = compile(r"^/(api|alerts|metrics|livez|readyz)");
    let mut rows = BTreeSet::new();
    for groups in route.captures_iter(code) {
        let path = &groups[2];
        if is_for_programs.is_match(path) && !path.starts_with("/api/v1/demo/") {
            let method = if &groups[1] == "get" { "GET" } else { "POST" };
            let role = groups.get(3).map_or("none", |right| lowest_role(right.as_str()));
            rows.insert(format!("| `{path}` ({method}) | {role} |\n"));
        }
    }
    rows.into_iter().collect()
}

fn lowest_role(right: &str) -> &'static str {
    match right {
        "DeliverAlerts" => "alerts",
        "View" => "read",
        "Report" => "technician",
        "Approve" => "approve",
        "Operate" => "operate",
        _ => panic!("{right} is no access right"),
    }
}

fn compile(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}
