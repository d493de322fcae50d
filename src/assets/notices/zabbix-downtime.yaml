# A maintenance period in Zabbix 6.0 or later, while a node is worked on:
#   webhook: https://zabbix.example.org/api_jsonrpc.php
#   token_file                the API token of a user of the type Admin who may write to the hosts
service: Zabbix
downtime: true
# Before 6.4 the token goes into the body, and from 7.2 only into the header. The question for the version takes none.
headers:
  Authorization: "{% if found.version and found.version[:4] not in ['6.0.', '6.2.'] %}Bearer {{ token }}{% endif %}"
taken: [{at: /result}]
why: [/error/data, /error/message]
before:
  - keep: {version: /result}
    body: |
      {"jsonrpc": "2.0", "id": 1, "method": "apiinfo.version", "params": {}}
  - keep: {maintenance: /result/0/maintenanceid}
    body: |
      {"jsonrpc": "2.0", "id": 1, "method": "maintenance.get",
       {% if found.version and found.version[:4] in ['6.0.', '6.2.'] %}"auth": {{ token }},{% endif %}
       "params": {"output": ["maintenanceid"], "filter": {"name": {{ "pitlane " ~ key }}}}}
  - keep: {hosts: /result}
    body: |
      {% if downtime.is_ending %}null{% else %}
      {"jsonrpc": "2.0", "id": 1, "method": "host.get",
       {% if found.version and found.version[:4] in ['6.0.', '6.2.'] %}"auth": {{ token }},{% endif %}
       "params": {"output": ["hostid"], "filter": {"host": {{ downtime.hosts }}}}}
      {% endif %}
# Type 0 goes on collecting data, so that Zabbix sees the part recover.
body: |
  {% if found.maintenance %}null{% else %}
  {"jsonrpc": "2.0", "id": 1, "method": "maintenance.create",
   {% if found.version and found.version[:4] in ['6.0.', '6.2.'] %}"auth": {{ token }},{% endif %}
   "params": {
     "name": {{ "pitlane " ~ key }},
     "description": {{ title ~ " " ~ (link or "") }},
     "maintenance_type": 0,
     "hosts": {{ found.hosts }},
     "active_since": {{ downtime.start_unix }},
     "active_till": {{ downtime.end_unix }},
     "timeperiods": [{"timeperiod_type": 0, "start_date": {{ downtime.start_unix }},
                      "period": {{ downtime.end_unix - downtime.start_unix }}}]}}
  {% endif %}
end:
  body: |
    {% if not found.maintenance %}null{% else %}
    {"jsonrpc": "2.0", "id": 1, "method": "maintenance.delete",
     {% if found.version and found.version[:4] in ['6.0.', '6.2.'] %}"auth": {{ token }},{% endif %}
     "params": [{{ found.maintenance }}]}
    {% endif %}
