# Redmine 4 and later. Switch the REST API on first: Administration, Settings, API. The correlation id is in the title.
#   values:        project (its identifier), tracker (its name), and how your workflow calls the statuses: open_status, done_status,
#                  cancelled_status
#   secret_files:  key (the service account's API access key)
# The service account's role needs: view, add and edit issues; add notes; set notes as private; view private notes. Its workflow must allow the
# changes between the three statuses.
system: Redmine
headers:
  X-Redmine-API-Key: "{{ secrets.key }}"
find:
  request:
    path: "/issues.json?set_filter=1&f%5B%5D=subject&op%5Bsubject%5D=~&v%5Bsubject%5D%5B%5D={{ id }}&f%5B%5D=status_id&op%5Bstatus_id%5D=%2A&sort=id&limit=100"
  list: /issues
  ticket: {number: /id, title: /subject, status: /status/name, owner: /assigned_to/name}
create:
  request:
    first:
      path: /trackers.json
      list: /trackers
      by: /name
      is: "{{ values.tracker }}"
      take: /id
    method: POST
    path: /issues.json
    body: |
      {"issue": {"project_id": {{ values.project }}, "tracker_id": {{ found }}, "subject": {{ title }},
                 "description": {{ (link ~ "\n\n" if link else "") ~ "<pre>\n" ~ (body | replace("<", "&lt;")) ~ "</pre>" }}}}
  number: /issue/id
read:
  request: {path: "/issues/{{ ticket }}.json"}
  ticket: {number: /issue/id, title: /issue/subject, status: /issue/status/name, owner: /issue/assigned_to/name}
comment:
  method: PUT
  path: "/issues/{{ ticket }}.json"
  body: '{"issue": {"notes": {{ "<pre>\n" ~ (text | replace("<", "&lt;")) ~ "\n\n(" ~ receipt ~ ")\n</pre>" }}, "private_notes": true}}'
comments:
  request: {path: "/issues/{{ ticket }}.json?include=journals"}
  list: /issue/journals
  text: /notes
# Statuses have numbers that differ between installations: looked up by their names.
reopen:
  first:
    path: /issue_statuses.json
    list: /issue_statuses
    by: /name
    is: "{{ values.open_status }}"
    take: /id
  method: PUT
  path: "/issues/{{ ticket }}.json"
  body: '{"issue": {"status_id": {{ found }}}}'
close:
  first:
    path: /issue_statuses.json
    list: /issue_statuses
    by: /name
    is: "{{ values.done_status }}"
    take: /id
  method: PUT
  path: "/issues/{{ ticket }}.json"
  body: '{"issue": {"status_id": {{ found }}}}'
cancel:
  first:
    path: /issue_statuses.json
    list: /issue_statuses
    by: /name
    is: "{{ values.cancelled_status }}"
    take: /id
  method: PUT
  path: "/issues/{{ ticket }}.json"
  body: '{"issue": {"status_id": {{ found }}}}'
# Redmine treats a wrong key as an anonymous user, whose searches find nothing.
check:
  - {path: /users/current.json}
  - {path: "/projects/{{ values.project }}.json"}
# As Redmine's installation spells them.
statuses:
  open: [New]
  in_progress: [In Progress, Feedback]
  done: [Resolved, Closed]
  cancelled: [Rejected]
why: [/errors/0]
