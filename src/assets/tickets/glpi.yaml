# GLPI 9.5 to 10, REST API (apirest.php). The correlation id is in the title.
#   values:        entity (its number; 0 is the root). It must be the service account's default entity, or below it with a recursive profile:
#                  GLPI searches nowhere else
#   secret_files:  app_token, user_token
# Never run against the product: checked against a local server that answers in the documented shapes.
system: GLPI
headers:
  App-Token: "{{ secrets.app_token }}"
  Session-Token: "{{ session }}"
session:
  open:
    path: /apirest.php/initSession
    headers: {App-Token: "{{ secrets.app_token }}", Authorization: "user_token {{ secrets.user_token }}"}
  token: /session_token
  close: {path: /apirest.php/killSession}
find:
  # Search options: 1 is the title, 2 the number, 12 the status.
  request:
    path: "/apirest.php/search/Ticket?criteria%5B0%5D%5Bfield%5D=1&criteria%5B0%5D%5Bsearchtype%5D=contains&criteria%5B0%5D%5Bvalue%5D={{ id }}&forcedisplay%5B0%5D=1&forcedisplay%5B1%5D=2&forcedisplay%5B2%5D=12&range=0-49"
  list: /data
  count: /totalcount
  ticket: {number: /2, title: /1, status: /12}
# Texts are HTML.
create:
  request:
    method: POST
    path: /apirest.php/Ticket
    body: |
      {"input": {"name": {{ title }}, "content": {{ ('<p><a href="' ~ link ~ '">Open the job sheet</a></p>' if link else "")
         ~ "<pre>" ~ (body | replace("&", "&amp;") | replace("<", "&lt;")) ~ "</pre>" }},
                 "entities_id": {{ values.entity }}, "type": 1}}
  number: /id
read:
  request: {path: "/apirest.php/Ticket/{{ ticket }}"}
  ticket: {number: /id, title: /name, status: /status}
comment:
  method: POST
  path: /apirest.php/ITILFollowup
  body: |
    {"input": {"itemtype": "Ticket", "items_id": {{ ticket }}, "is_private": 1,
               "content": {{ "<pre>" ~ (text | replace("&", "&amp;") | replace("<", "&lt;")) ~ "\n(" ~ receipt ~ ")</pre>" }}}}
comments:
  request: {path: "/apirest.php/Ticket/{{ ticket }}/ITILFollowup?range=0-199"}
  list: ""
  text: /content
reopen: {method: PUT, path: "/apirest.php/Ticket/{{ ticket }}", body: '{"input": {"status": 1}}'}
close: {method: PUT, path: "/apirest.php/Ticket/{{ ticket }}", body: '{"input": {"status": 5}}'}
cancel: {method: PUT, path: "/apirest.php/Ticket/{{ ticket }}", body: '{"input": {"status": 6}}'}
check:
  - {path: /apirest.php/getActiveProfile}
# New, pending; assigned, planned; solved, closed. GLPI has no "cancelled".
statuses: {open: ["1", "4"], in_progress: ["2", "3"], done: ["5", "6"]}
why: ["/1", /message]
