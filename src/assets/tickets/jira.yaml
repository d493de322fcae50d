# Jira Cloud, REST API 3. The correlation id is a label, so no custom field has to be made.
#   values:        user (the service account's mail address), project (its key), type (for example Task), and how the project's
#                  workflow calls the statuses: open_status, done_status, cancelled_status
#   secret_files:  token
# The account needs: Browse projects, Create issues, Edit issues, Transition issues, Add comments.
# The project needs transitions between the three statuses, without required fields. The create screen of the issue type needs Labels and
# Description, and no other required field.
# A token with scopes, as service accounts have, works only with url: https://api.atlassian.com/ex/jira/CLOUD-ID and needs read:jira-work,
# write:jira-work and read:jira-user. Your site shows its cloud ID at /_edge/tenant_info.
# If your workflow ends in other statuses than those in values and at the end of this file, copy it beside pitlane.yaml, add them, and
# write template: ./jira.yaml.
# For Jira Data Center, change in a copy: /rest/api/2/, a Bearer token in Authorization, plain text instead of the document format in
# body, and POST /rest/api/2/search in find.
# Never run against the product: checked against a local server that answers in the documented shapes.
system: Jira
headers:
  Authorization: "Basic {{ (values.user ~ ':' ~ secrets.token) | base64 }}"
find:
  request:
    method: POST
    path: /rest/api/3/search/jql
    body: |
      {"jql": {{ 'labels = "' ~ id ~ '" ORDER BY created' }},
       "fields": ["summary", "status", "assignee", "labels"], "maxResults": 50}
  list: /issues
  ticket:
    number: /key
    title: /fields/summary
    status: /fields/status/name
    status_category: /fields/status/statusCategory/key
    owner: /fields/assignee/displayName
    id: /fields/labels
create:
  request:
    method: POST
    path: /rest/api/3/issue
    body: |
      {"fields": {
        "project": {"key": {{ values.project }}},
        "issuetype": {"name": {{ values.type }}},
        "summary": {{ title }},
        "labels": [{{ id }}],
        "description": {"type": "doc", "version": 1, "content": [
          {% if link %}{"type": "paragraph", "content": [
            {"type": "text", "text": "Open the job sheet", "marks": [{"type": "link", "attrs": {"href": {{ link }}}}]}]},{% endif %}
          {"type": "codeBlock", "content": [{"type": "text", "text": {{ body }}}]}]}}}
  number: /key
read:
  request: {path: "/rest/api/3/issue/{{ ticket }}?fields=summary,status,assignee,labels"}
  ticket:
    number: /key
    title: /fields/summary
    status: /fields/status/name
    status_category: /fields/status/statusCategory/key
    owner: /fields/assignee/displayName
    id: /fields/labels
comment:
  method: POST
  path: "/rest/api/3/issue/{{ ticket }}/comment"
  body: |
    {"body": {"type": "doc", "version": 1, "content": [
      {"type": "paragraph", "content": [{"type": "text", "text": {{ text ~ " " }}}]},
      {"type": "paragraph", "content": [{"type": "text", "text": {{ "(" ~ receipt ~ ")" }}}]}]},
     "properties": [{"key": "sd.public.comment", "value": {"internal": true}}]}
comments:
  request: {path: "/rest/api/3/issue/{{ ticket }}/comment?orderBy=-created&maxResults=100"}
  list: /comments
  text: /body
# The ids of transitions differ from workflow to workflow: looked up by the status that they lead to.
reopen:
  first:
    path: "/rest/api/3/issue/{{ ticket }}/transitions"
    list: /transitions
    by: /to/name
    is: "{{ values.open_status }}"
    take: /id
  method: POST
  path: "/rest/api/3/issue/{{ ticket }}/transitions"
  body: '{"transition": {"id": {{ found }}}}'
close:
  first:
    path: "/rest/api/3/issue/{{ ticket }}/transitions"
    list: /transitions
    by: /to/name
    is: "{{ values.done_status }}"
    take: /id
  method: POST
  path: "/rest/api/3/issue/{{ ticket }}/transitions"
  body: '{"transition": {"id": {{ found }}}}'
cancel:
  first:
    path: "/rest/api/3/issue/{{ ticket }}/transitions"
    list: /transitions
    by: /to/name
    is: "{{ values.cancelled_status }}"
    take: /id
  method: POST
  path: "/rest/api/3/issue/{{ ticket }}/transitions"
  body: '{"transition": {"id": {{ found }}}}'
check:
  - {path: /rest/api/3/myself}
  - {path: "/rest/api/3/project/{{ values.project }}"}
# As the workflow spells them. Jira's categories, which it does not translate, are new, indeterminate and done.
statuses:
  open: [To Do, Open, Reopened, Backlog, new]
  in_progress: [In Progress, In Review, indeterminate]
  done: [Done, Resolved, Closed]
  cancelled: [Cancelled, Canceled, Won't Do]
# Its search follows what is written within seconds as a rule, and within minutes at times.
index_lag: 2m
why: [/errorMessages/0, /errors]
