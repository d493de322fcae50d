# OTOBO 10 and 11. Import the web service first: Admin, Web Services, Add web service, Import web service, with the
# file development/webservices/GenericTicketConnectorREST.yml of OTOBO's sources. url is the address of this web service:
# https://tickets.example.org/otobo/nph-genericinterface.pl/Webservice/GenericTicketConnectorREST
#   values:        user (an agent with "rw" on the queue), queue, customer (the service account's mail address)
#   secret_files:  password
# If your system wants a ticket type, write "Type": "…" beside "Queue". The correlation id is in the title.
# OTOBO reads the login of a request in its address alone, so the password appears in the log of OTOBO's web server: give it to no other
# account, and let nobody else read that log.
# Never run against the product: checked against a local server that answers as its sources do.
system: OTOBO
# The search returns only numbers, so each ticket is read.
find:
  request: {path: "/Ticket?Title=*%5B{{ id }}%5D*&SearchInArchive=AllTickets&UserLogin={{ values.user }}&Password={{ secrets.password }}"}
  list: /TicketID
  empty: true
create:
  request:
    method: POST
    path: "/Ticket?UserLogin={{ values.user }}&Password={{ secrets.password }}"
    body: |
      {"Ticket": {"Title": {{ title }}, "Queue": {{ values.queue }}, "CustomerUser": {{ values.customer }}, "State": "new",
                  "Priority": "3 normal"},
       "Article": {"Subject": {{ title }}, "Body": {{ body }}, "ContentType": "text/plain; charset=utf8",
                   "CommunicationChannel": "Internal", "SenderType": "agent", "IsVisibleForCustomer": 0}}
  number: /TicketID
read:
  request: {path: "/Ticket/{{ ticket }}?UserLogin={{ values.user }}&Password={{ secrets.password }}"}
  ticket: {number: /Ticket/0/TicketID, name: /Ticket/0/TicketNumber, title: /Ticket/0/Title, status: /Ticket/0/State}
comment:
  method: PATCH
  path: "/Ticket/{{ ticket }}?UserLogin={{ values.user }}&Password={{ secrets.password }}"
  body: |
    {"Article": {"Subject": "pitlane", "Body": {{ text ~ "\n(" ~ receipt ~ ")" }}, "ContentType": "text/plain; charset=utf8",
                 "CommunicationChannel": "Internal", "SenderType": "agent", "IsVisibleForCustomer": 0}}
comments:
  request: {path: "/Ticket/{{ ticket }}?AllArticles=1&UserLogin={{ values.user }}&Password={{ secrets.password }}"}
  list: /Ticket/0/Article
  text: /Body
reopen:
  method: PATCH
  path: "/Ticket/{{ ticket }}?UserLogin={{ values.user }}&Password={{ secrets.password }}"
  body: '{"Ticket": {"State": "open"}}'
close:
  method: PATCH
  path: "/Ticket/{{ ticket }}?UserLogin={{ values.user }}&Password={{ secrets.password }}"
  body: '{"Ticket": {"State": "closed successful"}}'
cancel:
  method: PATCH
  path: "/Ticket/{{ ticket }}?UserLogin={{ values.user }}&Password={{ secrets.password }}"
  body: '{"Ticket": {"State": "closed unsuccessful"}}'
check:
  - {path: "/Ticket?Limit=1&UserLogin={{ values.user }}&Password={{ secrets.password }}"}
statuses:
  open: [new, open, pending reminder]
  done: [closed successful, pending auto close+]
  cancelled: [closed unsuccessful, pending auto close-, merged, removed]
# A refusal has the status 200.
refusals: [/Error/ErrorMessage]
