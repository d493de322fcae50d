# PagerDuty, by an integration "Events API V2" of a service:
#   webhook: https://events.pagerduty.com     or https://events.eu.pagerduty.com
#   token_file                                the integration key
service: PagerDuty
path: /v2/enqueue
ok: [202]
taken: [{at: /status, is: success}]
why: [/errors, /message]
body: |
  {"routing_key": {{ token }},
   "event_action": "trigger",
   "dedup_key": {{ key }},
   "client": {{ sender }},
   {% if link %}
   "client_url": {{ link }},
   "links": [{"href": {{ link }}, "text": "Open in pitlane"}],
   {% endif %}
   "payload": {
     "summary": {{ title|cut(1024) }},
     "source": {{ node or sender }},
     "severity": {{ "critical" if urgency == "page" else "info" }},
     "timestamp": {{ at }},
     "custom_details": {"text": {{ body|cut(20000) }}}}}
end:
  path: /v2/enqueue
  body: |
    {"routing_key": {{ token }}, "event_action": "resolve", "dedup_key": {{ key }}}
