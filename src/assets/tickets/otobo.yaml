# OTOBO 10 and 11. Import the web service first: Admin, Web Services, Add web service, Import web service, with the
# file development/webservices/GenericTicketConnectorREST.yml of OTOBO's sources. url is the address of this web service:
# https://tickets.example.org/otobo/nph-genericinterface.pl/Webservice/GenericTicketConnectorREST
#   values:        user (an agent with "rw" on the queue), queue, customer (the service account's mail address)
#   secret_files:  password
# If your system wants a ticket type, write "Type": "…" beside "Queue". The correlation id is in the title.
# Never run against the product: checked against a local server that answers as its sources do.
system: OTOBO
# OTOBO reads no login from headers, and no body of a GET. So a GET has a session in its address, which keeps the password out of the web
# server's log. The web service has no logout. By default a session ends after two hours, and works only from the host that opened it.
session:
  open:
    method: POST
    path: /Session
    body: '{"UserLogin": {{ values.user }}, "Password": {{ secrets.password }}}'
  token: /SessionID
# The search returns only numbers, so each ticket is read.
find:
  request: {path: "/Ticket?Title=*%5B{{ id }}%5D*&SearchInArchive=AllTickets&SessionID={{ session }}"}
  list: /TicketID
  empty: true
create:
  request:
    method: POST
    path: /Ticket
    body: |
      {"SessionID": {{ session }},
       "Ticket": {"Title": {{ title }}, "Queue": {{ values.queue }}, "CustomerUser": {{ values.customer }}, "State": "new",
                  "Priority": "3 normal"},
       "Article": {"Subject": {{ title }}, "Body": {{ body }}, "ContentType": "text/plain; charset=utf8",
                   "CommunicationChannel": "Internal", "SenderType": "agent", "IsVisibleForCustomer": 0}}
  number: /TicketID
read:
  request: {path: "/Ticket/{{ ticket }}?SessionID={{ session }}"}
  ticket: {number: /Ticket/0/TicketID, name: /Ticket/0/TicketNumber, title: /Ticket/0/Title, status: /Ticket/0/State}
comment:
  method: PATCH
  path: "/Ticket/{{ ticket }}"
  body: |
    {"SessionID": {{ session }},
     "Article": {"Subject": "pitlane", "Body": {{ text ~ "\n(" ~ receipt ~ ")" }}, "ContentType": "text/plain; charset=utf8",
                 "CommunicationChannel": "Internal", "SenderType": "agent", "IsVisibleForCustomer": 0}}
comments:
  request: {path: "/Ticket/{{ ticket }}?AllArticles=1&SessionID={{ session }}"}
  list: /Ticket/0/Article
  text: /Body
reopen:
  method: PATCH
  path: "/Ticket/{{ ticket }}"
  body: '{"SessionID": {{ session }}, "Ticket": {"State": "open"}}'
close:
  method: PATCH
  path: "/Ticket/{{ ticket }}"
  body: '{"SessionID": {{ session }}, "Ticket": {"State": "closed successful"}}'
cancel:
  method: PATCH
  path: "/Ticket/{{ ticket }}"
  body: '{"SessionID": {{ session }}, "Ticket": {"State": "closed unsuccessful"}}'
check:
  - {path: "/Ticket?Limit=1&SessionID={{ session }}"}
statuses:
  open: [new, open, pending reminder]
  done: [closed successful, pending auto close+]
  cancelled: [closed unsuccessful, pending auto close-, merged, removed]
# A refusal has the status 200.
refusals: [/Error/ErrorMessage]
