# Freshservice, API v2. The correlation id is a tag, by which it is searched, and is in the title.
#   values:        email (the requester: the service account's address)
#   secret_files:  key (the service account's API key)
# If your tickets need a group, a department or a field of your own, write it into the body of create: "group_id": 123.
# Tickets must be in the primary workspace: others are not searched.
# Never run against the product: checked against a local server that answers in the documented shapes.
system: Freshservice
headers:
  Authorization: "Basic {{ (secrets.key ~ ':X') | base64 }}"
find:
  request: {path: "/api/v2/tickets/filter?query=%22tag:%27{{ id }}%27%22"}
  list: /tickets
  ticket: {number: /id, title: /subject, status: /status}
# Texts are HTML.
create:
  request:
    method: POST
    path: /api/v2/tickets
    body: |
      {"subject": {{ title }}, "email": {{ values.email }}, "status": 2, "priority": 2, "tags": [{{ id }}],
       "description": {{ ('<p><a href="' ~ link ~ '">Open the job sheet</a></p>' if link else "")
         ~ "<pre>" ~ (body | replace("&", "&amp;") | replace("<", "&lt;")) ~ "</pre>" }}}
  number: /ticket/id
read:
  request: {path: "/api/v2/tickets/{{ ticket }}"}
  ticket: {number: /ticket/id, title: /ticket/subject, status: /ticket/status}
comment:
  method: POST
  path: "/api/v2/tickets/{{ ticket }}/notes"
  body: |
    {"private": true,
     "body": {{ "<pre>" ~ (text | replace("&", "&amp;") | replace("<", "&lt;")) ~ "\n(" ~ receipt ~ ")</pre>" }}}
comments:
  request: {path: "/api/v2/tickets/{{ ticket }}/conversations?per_page=100"}
  list: /conversations
  text: /body
reopen: {method: PUT, path: "/api/v2/tickets/{{ ticket }}", body: '{"status": 2}'}
close: {method: PUT, path: "/api/v2/tickets/{{ ticket }}", body: '{"status": 4}'}
cancel: {method: PUT, path: "/api/v2/tickets/{{ ticket }}", body: '{"status": 5}'}
check:
  - {path: "/api/v2/tickets?per_page=1"}
# Open, pending; resolved, closed. Freshservice has no "cancelled". Statuses of your own have numbers from 6 on.
statuses: {open: ["2", "3"], done: ["4", "5"]}
# Its search shows a change after a few minutes.
index_lag: 5m
why: [/errors/0/message, /description, /message]
