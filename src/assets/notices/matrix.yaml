# Matrix, as a user that is in the room; the room is not encrypted:
#   webhook: https://matrix.example.org      the homeserver
#   token_file                               the user's access token
#   values: {room: "!abc:example.org"}       the room's id (room settings, Advanced), not its alias
service: Matrix
method: PUT
path: "/_matrix/client/v3/rooms/{{ values.room }}/send/m.room.message/{{ key }}"
headers:
  Authorization: "Bearer {{ token }}"
taken: [{at: /event_id}]
why: [/error]
# m.text is shown as it is. A page mentions the whole room, if the user may do that; names in a text mention nobody.
body: |
  {"msgtype": "m.text",
   "body": {{ (title ~ "\n\n" ~ body)|cut(20000) ~ ("\n\n" ~ link if link else "") }},
   "m.mentions": {% if urgency == "page" %}{"room": true}{% else %}{}{% endif %}}
