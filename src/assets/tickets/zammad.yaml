# Zammad. Make an object attribute of tickets first: name pitlane_id, format text, then "update database".
#   values:        group, customer (the service account's mail address)
#   secret_files:  token (with ticket.agent)
# Never run against the product: checked against a local server that answers in the documented shapes.
system: Zammad
headers:
  Authorization: "Token token={{ secrets.token }}"
# In quotes the id is a phrase to Elasticsearch. Without Elasticsearch this very text is searched in titles and articles, so the first
# article has the id with its quotes.
find:
  request: {path: "/api/v1/tickets/search?query=%22{{ id }}%22&expand=true&limit=50"}
  list: ""
  ticket: {number: /id, name: /number, title: /title, status: /state, id: /pitlane_id}
create:
  request:
    method: POST
    path: /api/v1/tickets
    body: |
      {"title": {{ title }}, "group": {{ values.group }}, "customer": {{ values.customer }}, "pitlane_id": {{ id }},
       "article": {"subject": {{ title }}, "body": {{ body ~ '"' ~ id ~ '"' }}, "type": "note", "internal": true,
                   "content_type": "text/plain"}}
  number: /id
read:
  request: {path: "/api/v1/tickets/{{ ticket }}?expand=true"}
  ticket: {number: /id, name: /number, title: /title, status: /state, id: /pitlane_id}
adopt: {method: PUT, path: "/api/v1/tickets/{{ ticket }}", body: '{"pitlane_id": {{ id }}}'}
comment:
  method: POST
  path: /api/v1/ticket_articles
  body: |
    {"ticket_id": {{ ticket }}, "subject": {{ receipt }}, "body": {{ text ~ "\n(" ~ receipt ~ ")" }}, "type": "note",
     "internal": true, "content_type": "text/plain"}
comments:
  request: {path: "/api/v1/ticket_articles/by_ticket/{{ ticket }}"}
  list: ""
  text: /body
reopen: {method: PUT, path: "/api/v1/tickets/{{ ticket }}", body: '{"state": "open"}'}
close: {method: PUT, path: "/api/v1/tickets/{{ ticket }}", body: '{"state": "closed"}'}
cancel: {method: PUT, path: "/api/v1/tickets/{{ ticket }}", body: '{"state": "closed"}'}
check:
  - {path: /api/v1/users/me}
statuses: {open: [new, open, pending reminder], done: [closed, pending close], cancelled: [merged, removed]}
index_lag: 30s
why: [/error_human, /error]
