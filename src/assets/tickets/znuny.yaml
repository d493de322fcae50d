# Znuny 6 and 7. Import the web service first: Admin, Web Services, Add web service, Import web service, with the
# file development/webservices/GenericTicketConnectorREST.yml of Znuny's sources. url is the address of this web service:
# https://tickets.example.org/znuny/nph-genericinterface.pl/Webservice/GenericTicketConnectorREST (Znuny 6: /otrs/ in place of /znuny/)
#   values:        user (an agent with "rw" on the queue), queue, customer (the service account's mail address)
#   secret_files:  password
# If your system wants a ticket type, write "Type": "…" beside "Queue". The correlation id is in the title.
# Its requests were tried with a real Znuny 6.5.1; the tests use a local server that answers in the same way.
system: Znuny
headers:
  X-OTRS-Header-UserLogin: "{{ values.user }}"
  X-OTRS-Header-Password: "{{ secrets.password }}"
# The search returns only numbers, so each ticket is read.
find:
  request: {path: "/Ticket?Title=*%5B{{ id }}%5D*&SearchInArchive=AllTickets"}
  list: /TicketID
  empty: true
create:
  request:
    method: POST
    path: /Ticket
    body: |
      {"Ticket": {"Title": {{ title }}, "Queue": {{ values.queue }}, "CustomerUser": {{ values.customer }}, "State": "new",
                  "Priority": "3 normal"},
       "Article": {"Subject": {{ title }}, "Body": {{ body }}, "ContentType": "text/plain; charset=utf8",
                   "CommunicationChannel": "Internal", "SenderType": "agent", "IsVisibleForCustomer": 0}}
  number: /TicketID
read:
  request: {path: "/Ticket/{{ ticket }}"}
  ticket: {number: /Ticket/0/TicketID, name: /Ticket/0/TicketNumber, title: /Ticket/0/Title, status: /Ticket/0/State}
comment:
  method: PATCH
  path: "/Ticket/{{ ticket }}"
  body: |
    {"Article": {"Subject": "pitlane", "Body": {{ text ~ "\n(" ~ receipt ~ ")" }}, "ContentType": "text/plain; charset=utf8",
                 "CommunicationChannel": "Internal", "SenderType": "agent", "IsVisibleForCustomer": 0}}
comments:
  request: {path: "/Ticket/{{ ticket }}?AllArticles=1"}
  list: /Ticket/0/Article
  text: /Body
reopen: {method: PATCH, path: "/Ticket/{{ ticket }}", body: '{"Ticket": {"State": "open"}}'}
close: {method: PATCH, path: "/Ticket/{{ ticket }}", body: '{"Ticket": {"State": "closed successful"}}'}
cancel: {method: PATCH, path: "/Ticket/{{ ticket }}", body: '{"Ticket": {"State": "closed unsuccessful"}}'}
check:
  - {path: "/Ticket?Limit=1"}
statuses:
  open: [new, open, pending reminder]
  done: [closed successful, pending auto close+]
  cancelled: [closed unsuccessful, pending auto close-, merged, removed]
# A refusal has the status 200.
refusals: [/Error/ErrorMessage]
