# Gotify:
#   webhook: https://gotify.example.org
#   token_file                             the token of an application (Apps, Create application)
service: Gotify
path: /message
headers:
  X-Gotify-Key: "{{ token }}"
taken: [{at: /id}]
why: [/errorDescription, /error]
body: |
  {"title": {{ title }},
   "message": {{ (body or title)|cut(20000) ~ ("\n\n" ~ link if link else "") }},
   "priority": {{ 10 if urgency == "page" else 4 }},
   "extras": {
     {% if link %}"client::notification": {"click": {"url": {{ link }}}},{% endif %}
     "client::display": {"contentType": "text/plain"}}}
