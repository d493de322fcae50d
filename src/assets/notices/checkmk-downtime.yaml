# A downtime in Checkmk 2 for a node, its BMC and all their services, while the node is worked on:
#   webhook: https://checkmk.example.org/SITE/check_mk/api/1.0
#   values: {user: pitlane}   an automation user who may set downtimes
#   token_file                its secret
service: Checkmk
downtime: true
headers:
  Accept: application/json
  Authorization: "Bearer {{ values.user }} {{ token }}"
why: [/detail, /title]
before:
  # An earlier attempt may have set a part of the downtime.
  - path: /domain-types/downtime/actions/delete/invoke
    body: |
      {% if downtime.is_ending %}null{% else %}
      {"delete_type": "query", "query": {"op": "=", "left": "comment", "right": {{ "pitlane " ~ key }}}}
      {% endif %}
  - path: /domain-types/downtime/collections/host
    body: |
      {% if downtime.is_ending %}null{% else %}
      {"downtime_type": "host_by_query", "comment": {{ "pitlane " ~ key }},
       "start_time": {{ downtime.start }}, "end_time": {{ downtime.end }},
       "query": {"op": "or", "expr": [{% for host in downtime.hosts %}
         {"op": "=", "left": "name", "right": {{ host }}}{% if not loop.last %},{% endif %}{% endfor %}]}}
      {% endif %}
# The services get downtimes of their own, so that at the end each tells the notification script its state.
path: /domain-types/downtime/collections/service
body: |
  {"downtime_type": "service_by_query", "comment": {{ "pitlane " ~ key }},
   "start_time": {{ downtime.start }}, "end_time": {{ downtime.end }},
   "query": {"op": "or", "expr": [{% for host in downtime.hosts %}
     {"op": "=", "left": "host_name", "right": {{ host }}}{% if not loop.last %},{% endif %}{% endfor %}]}}
end:
  path: /domain-types/downtime/actions/delete/invoke
  body: |
    {"delete_type": "query", "query": {"op": "=", "left": "comment", "right": {{ "pitlane " ~ key }}}}
