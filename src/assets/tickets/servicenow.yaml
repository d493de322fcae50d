# ServiceNow, Table API.
#   values:        user, table (for example incident), group (the assignment group's name), close_code (as your form
#                  offers it)
#   secret_files:  password
# Where the instance restricts basic authentication, the account also needs the role snc_basic_auth_api_access, or it gets 401.
# Never run against the product: checked against a local server that answers in the documented shapes.
system: ServiceNow
headers:
  Authorization: "Basic {{ (values.user ~ ':' ~ secrets.password) | base64 }}"
find:
  request:
    path: "/api/now/table/{{ values.table }}?sysparm_query=correlation_id={{ id }}%5EORDERBYnumber&sysparm_fields=sys_id,number,short_description,state,correlation_id,assigned_to.name&sysparm_limit=50"
  list: /result
  ticket:
    number: /sys_id
    name: /number
    title: /short_description
    status: /state
    owner: /assigned_to.name
    id: /correlation_id
create:
  request:
    method: POST
    # The group is named, not given by its sys_id.
    path: "/api/now/table/{{ values.table }}?sysparm_input_display_value=true"
    body: |
      {"short_description": {{ title }}, "description": {{ body }}, "correlation_id": {{ id }},
       "correlation_display": "pitlane", "assignment_group": {{ values.group }}}
  number: /result/sys_id
read:
  request:
    path: "/api/now/table/{{ values.table }}/{{ ticket }}?sysparm_fields=sys_id,number,short_description,state,correlation_id,assigned_to.name"
  ticket:
    number: /result/sys_id
    name: /result/number
    title: /result/short_description
    status: /result/state
    owner: /result/assigned_to.name
    id: /result/correlation_id
adopt:
  method: PATCH
  path: "/api/now/table/{{ values.table }}/{{ ticket }}"
  body: '{"correlation_id": {{ id }}}'
# Work notes show what stands between [code] and [/code] as HTML.
comment:
  method: PATCH
  path: "/api/now/table/{{ values.table }}/{{ ticket }}"
  body: '{"work_notes": {{ (text | replace("[", "(") | replace("]", ")")) ~ "\n(" ~ receipt ~ ")" }}}'
# As the ticket itself shows them: most accounts may not read the table sys_journal_field, and then it looks empty.
comments:
  request:
    path: "/api/now/table/{{ values.table }}?sysparm_query=sys_id={{ ticket }}&sysparm_fields=work_notes&sysparm_display_value=true&sysparm_limit=1"
  list: /result
  text: /work_notes
reopen:
  method: PATCH
  path: "/api/now/table/{{ values.table }}/{{ ticket }}"
  body: '{"state": "1"}'
close:
  method: PATCH
  path: "/api/now/table/{{ values.table }}/{{ ticket }}"
  body: '{"state": "6", "close_code": {{ values.close_code }}, "close_notes": {{ text }}}'
cancel:
  method: PATCH
  path: "/api/now/table/{{ values.table }}/{{ ticket }}"
  body: '{"state": "8", "close_code": {{ values.close_code }}, "close_notes": {{ text }}}'
check:
  - {path: "/api/now/table/{{ values.table }}?sysparm_limit=1&sysparm_fields=sys_id,correlation_id"}
# New, on hold; in progress; resolved, closed; cancelled.
statuses: {open: ["1", "3"], in_progress: ["2"], done: ["6", "7"], cancelled: ["8"]}
why: [/error/detail, /error/message]
