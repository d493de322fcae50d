# Opsgenie, by an integration "API" of a team:
#   webhook: https://api.opsgenie.com     or https://api.eu.opsgenie.com
#                                         Both end on 2027-04-05. The successor, Jira Service Management, is reported to take
#                                         the same calls at https://api.atlassian.com/jsm/ops/integration
#   token_file                            the integration's API key, with the right to create and update
service: Opsgenie
path: /v2/alerts
headers:
  Authorization: "GenieKey {{ token }}"
ok: [202]
taken: [{at: /requestId}]
why: [/message]
# A description may hold HTML, so no text from an alert brings a < there.
body: |
  {"message": {{ title|cut(130) }},
   "alias": {{ key }},
   "description": {{ body|replace("<", "‹")|replace(">", "›")|cut(15000) }},
   "source": {{ sender|cut(100) }},
   {% if node %}"entity": {{ node }},{% endif %}
   {% if link %}"details": {"pitlane": {{ link }}},{% endif %}
   "priority": {{ "P1" if urgency == "page" else "P5" }}}
end:
  path: "/v2/alerts/{{ key }}/close?identifierType=alias"
  body: |
    {"source": {{ sender|cut(100) }}}
