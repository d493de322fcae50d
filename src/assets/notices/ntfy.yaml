# ntfy:
#   webhook: https://ntfy.example.org     the server, without the topic
#   values: {topic: pitlane}
#   token_file                            an access token, if the topic is protected
service: ntfy
headers:
  Authorization: "{% if token is defined %}Bearer {{ token }}{% endif %}"
taken: [{at: /id}]
why: [/error]
# A message of more than 4,096 bytes would become a file.
body: |
  {"topic": {{ values.topic }},
   "title": {{ title }},
   "message": {{ (body or title)|cut(4000) }},
   {% if link %}
   "click": {{ link }},
   "actions": [{"action": "view", "label": "Open in pitlane", "url": {{ link }}}],
   {% endif %}
   "priority": {{ 5 if urgency == "page" else 3 }}}
