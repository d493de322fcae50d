openapi: 3.1.0
info:
  title: pitlane
  version: "1"
  description: |
    Shows the cluster as of the last poll, and stores requests that pitlane answers at its next poll. In a fleet all of this is below
    `/clusters/NAME`. Later releases add fields and routes; none is taken away. docs/reference/api.md explains limits and errors.

    A sentence for people is a string. With the request header `pitlane-typed-messages: 1` it may instead be `{"spans": [...]}`. Each span
    has its `text`, and `is`: `text`, `guest`, `node`, `instant`, `calendar-time`, `duration`, `command` or `shell-command`. Show the text
    of a span whose kind you do not know.
servers:
  - url: http://127.0.0.1:9690
security: [{token: []}]

paths:
  /api/v1/status:
    get:
      summary: The service, its open cases and faults, and what blocks it
      responses: {"200": {$ref: "#/components/responses/Status"}, default: {$ref: "#/components/responses/Error"}}
  /api/v1/nodes:
    get:
      summary: A line for each node
      responses:
        "200": {description: In the order of their names, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Node"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/nodes/{node}/verdict:
    get:
      summary: Whether this node can be drained now, and why not. Reads the cluster again
      parameters:
        - {$ref: "#/components/parameters/node"}
        - {name: shut_down, in: query, schema: {type: string}, description: "The IDs of the guests to shut down instead of moving them, such as 101,102"}
      responses:
        "200": {description: The verdict and the plan, content: {application/json: {schema: {$ref: "#/components/schemas/Judged"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/verdicts:
    get:
      summary: The verdict of every member, each for that node alone. Reads the cluster again
      responses:
        "200": {description: Empty while the members are unknown, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Judged"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/nodes/{node}/hardware:
    get:
      summary: Like /api/v1/hardware, for one node
      parameters: [{$ref: "#/components/parameters/node"}]
      responses:
        "200": {description: The report with this node only, content: {application/json: {schema: {$ref: "#/components/schemas/HardwareReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/hardware:
    get:
      summary: Each node's parts with their health, source and age, and what is not watched
      responses:
        "200": {description: The monitor's last readings, content: {application/json: {schema: {$ref: "#/components/schemas/HardwareReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/nodes/{node}/patches:
    get:
      summary: Like /api/v1/patches, for one node and with its pending packages
      parameters: [{$ref: "#/components/parameters/node"}]
      responses:
        "200": {description: The report with this node only, content: {application/json: {schema: {$ref: "#/components/schemas/PatchReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/patches:
    get:
      summary: Each node's pending packages, due reboot, kernel and firmware
      responses:
        "200": {description: The last readings, content: {application/json: {schema: {$ref: "#/components/schemas/PatchReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/precedents/{cluster}:
    get:
      summary: Whether a rolling update may name this cluster in its key after
      parameters: [{name: cluster, in: path, required: true, schema: {type: string}}]
      responses:
        "200":
          description: The reason against it, or null
          content: {application/json: {schema: {type: object, required: [mistake], properties: {mistake: {type: [string, "null"]}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/faults:
    get:
      summary: Each part that failed lately, and when
      responses:
        "200": {description: By node and part, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/PartHistory"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases:
    get:
      summary: A line for each case, open ones first
      parameters:
        - {$ref: "#/components/parameters/limit"}
        - {name: node, in: query, description: Only the cases of this node, schema: {type: string}}
      responses:
        "200": {description: Newest first, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/CaseLine"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}:
    get:
      summary: One case with its case log
      parameters: [{$ref: "#/components/parameters/case"}, {$ref: "#/components/parameters/after"}, {$ref: "#/components/parameters/limit"}]
      responses:
        "200": {description: The case, content: {application/json: {schema: {$ref: "#/components/schemas/CaseView"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}/report:
    get:
      summary: What was done, what anybody could notice, what was promised and kept
      parameters: [{$ref: "#/components/parameters/case"}]
      responses:
        "200": {description: The report, content: {application/json: {schema: {$ref: "#/components/schemas/Report"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/conversations:
    get:
      summary: The conversation of each case that has a job sheet
      responses:
        "200": {description: Newest case first, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Conversation"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}/conversation:
    get:
      summary: What technician and operators wrote to each other. To write, send a request of the kind `conversation`
      parameters: [{$ref: "#/components/parameters/case"}]
      responses:
        "200": {description: The conversation, content: {application/json: {schema: {$ref: "#/components/schemas/Conversation"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}/photos:
    post:
      summary: Stores a photo (JPEG, PNG, WebP or HEIC; 20 MB at most, 30 a case), which a message can then name. Role technician
      parameters: [{$ref: "#/components/parameters/case"}]
      requestBody: {required: true, content: {application/octet-stream: {}}}
      responses:
        "201": {description: Its name, content: {application/json: {schema: {type: object, required: [photo], properties: {photo: {type: string}}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}/photos/{photo}:
    get:
      summary: One photo
      parameters: [{$ref: "#/components/parameters/case"}, {name: photo, in: path, required: true, schema: {type: string}, example: 001.jpg}]
      responses:
        "200": {description: As it was sent, content: {"image/*": {}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}/customers:
    get:
      summary: The customers who are notified about the case, and their answers
      parameters: [{$ref: "#/components/parameters/case"}]
      responses:
        "200": {description: The ledger, content: {application/json: {schema: {$ref: "#/components/schemas/CustomerLedger"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}/customers/{customer}/preview:
    get:
      summary: The customer's newest email, or the draft of the first
      parameters: [{$ref: "#/components/parameters/case"}, {$ref: "#/components/parameters/customer"}]
      responses:
        "200": {description: The email; its answer link is inactive, content: {application/json: {schema: {$ref: "#/components/schemas/Preview"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}/customers/{customer}/test:
    post:
      summary: Send that email to the test recipient
      parameters: [{$ref: "#/components/parameters/case"}, {$ref: "#/components/parameters/customer"}]
      responses:
        "200": {description: Where it went, content: {application/json: {schema: {$ref: "#/components/schemas/Route"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cases/{case}/customers/{customer}/answer:
    post:
      summary: Record the customer's answer, or that the email bounced
      parameters: [{$ref: "#/components/parameters/case"}, {$ref: "#/components/parameters/customer"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RecordedAnswer"}}}}
      responses:
        "200": {description: The ledger, content: {application/json: {schema: {$ref: "#/components/schemas/CustomerLedger"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/rounds/{round}/customers:
    get:
      summary: The customers who are notified about the rolling update, and their answers
      parameters: [{name: round, in: path, required: true, description: Its name or its id, schema: {type: string}}]
      responses:
        "200": {description: The ledger, content: {application/json: {schema: {$ref: "#/components/schemas/CustomerLedger"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/rounds/{round}/customers/{customer}/preview:
    get:
      summary: The customer's newest email about the rolling update, or the draft of the first
      parameters: [{name: round, in: path, required: true, description: Its name or its id, schema: {type: string}}, {$ref: "#/components/parameters/customer"}]
      responses:
        "200": {description: The email; its answer link is inactive, content: {application/json: {schema: {$ref: "#/components/schemas/Preview"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/rounds/{round}/customers/{customer}/test:
    post:
      summary: Send that email to the test recipient
      parameters: [{name: round, in: path, required: true, description: Its name or its id, schema: {type: string}}, {$ref: "#/components/parameters/customer"}]
      responses:
        "200": {description: Where it went, content: {application/json: {schema: {$ref: "#/components/schemas/Route"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/rounds/{round}/customers/{customer}/answer:
    post:
      summary: Record the customer's answer, or that the email bounced
      parameters: [{name: round, in: path, required: true, description: Its name or its id, schema: {type: string}}, {$ref: "#/components/parameters/customer"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RecordedAnswer"}}}}
      responses:
        "200": {description: The ledger, content: {application/json: {schema: {$ref: "#/components/schemas/CustomerLedger"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/customers/{customer}:
    get:
      summary: Everything that pitlane has of one customer
      parameters: [{$ref: "#/components/parameters/customer"}]
      responses:
        "200": {description: Their data, content: {application/json: {schema: {$ref: "#/components/schemas/CustomerData"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/customers/{customer}/forget:
    post:
      summary: Delete their emails, answers and links
      parameters: [{$ref: "#/components/parameters/customer"}]
      responses:
        "200": {description: The number of deleted emails, content: {application/json: {schema: {type: integer}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/reports:
    get:
      summary: The cases that ended in a period, and the open ones if it lasts until now
      parameters:
        - {name: since, in: query, description: "A span before now (30d), a day (2027-01-15) or a month (2027-01), in the service's time zone", schema: {type: string, default: 30d}}
        - {name: until, in: query, description: "The same for the end; a day or month is included. Default: now", schema: {type: string}}
      responses:
        "200": {description: The cases, content: {application/json: {schema: {$ref: "#/components/schemas/Reports"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/journal:
    get:
      summary: The whole journal
      parameters: [{$ref: "#/components/parameters/after"}, {$ref: "#/components/parameters/limit"}]
      responses:
        "200": {description: Oldest first, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/StoryLine"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/events:
    get:
      summary: The journal as it is written
      description: |
        Server-sent events named `journal`; the id of each is its sequence number, the data a StoryLine. The answer ends when the
        configuration is reloaded; a client that sends `Last-Event-ID` misses nothing.
      parameters:
        - {name: after, in: query, description: Begins after this entry; without it with the next one, schema: {type: integer, minimum: 0}}
        - {name: Last-Event-ID, in: header, description: The same; browsers send it by themselves, schema: {type: integer, minimum: 0}}
      responses:
        "200": {description: Until the client goes, content: {text/event-stream: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/owed:
    get:
      summary: Each case's changes to undo, and the shell commands that undo them
      responses:
        "200": {description: Cases with changes to undo, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Owed"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cluster-stop:
    get:
      summary: The last stop of the whole cluster, and how to start the cluster without pitlane
      responses:
        "200": {description: As it is stored, content: {application/json: {schema: {$ref: "#/components/schemas/ClusterStop"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/cluster-stop/plan:
    get:
      summary: What a stop of the whole cluster would do now. Reads the cluster again, which may take 50 s
      parameters:
        - {name: power_off, in: query, schema: {type: boolean, default: false}}
        - {name: within, in: query, schema: {$ref: "#/components/schemas/Span"}, description: "The deadline, from 3m to 24h"}
      responses:
        "200": {description: "The plan, or why no stop can begin", content: {application/json: {schema: {$ref: "#/components/schemas/StopPreview"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/observed:
    get:
      summary: Everything that the last poll read, for `pitlane explain`
      responses:
        "200": {description: For bug reports; its form may change, content: {application/json: {schema: {type: object}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/alerts/unreadable:
    get:
      summary: Deliveries of alerts that could not be read
      parameters: [{$ref: "#/components/parameters/limit"}]
      responses:
        "200": {description: The newest, content: {application/json: {schema: {$ref: "#/components/schemas/Unreadable"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/alerts/webhook:
    get:
      summary: The firing alerts that other monitoring systems reported
      responses:
        "200": {description: At most 1000, content: {application/json: {schema: {$ref: "#/components/schemas/WebhookAlerts"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/alerts/resolve:
    post:
      summary: Resolve such an alert, because the report of its recovery was lost
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [id], properties: {id: {type: string, description: "SOURCE:KEY"}}}}}}
      responses:
        "200": {description: Resolved, content: {application/json: {schema: {type: object, required: [resolved], properties: {resolved: {type: string}}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/news:
    get:
      summary: The status page, the shifts and the copy
      responses:
        "200": {description: As it is stored now, content: {application/json: {schema: {$ref: "#/components/schemas/News"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/news/posts:
    post:
      summary: Open an incident on the status page, or update one
      parameters: [{name: Idempotency-Key, in: header, schema: {type: string, minLength: 1, maxLength: 200}}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PostDraft"}}}}
      responses:
        "200": {description: Stored, content: {application/json: {schema: {$ref: "#/components/schemas/Post"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/news/preview:
    post:
      summary: The post that a draft would become; nothing is stored
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PostDraft"}}}}
      responses:
        "200": {description: The post. Its id is not reserved, content: {application/json: {schema: {$ref: "#/components/schemas/Post"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/news/withdrawals:
    post:
      summary: Withdraw an incident or a post that was published by mistake
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/WithdrawalDraft"}}}}
      responses:
        "200": {description: Stored. A repeated request gets the first withdrawal, content: {application/json: {schema: {$ref: "#/components/schemas/Withdrawal"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/news/shifts:
    post:
      summary: Hand the shift over
      parameters: [{name: Idempotency-Key, in: header, schema: {type: string, minLength: 1, maxLength: 200}}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ShiftDraft"}}}}
      responses:
        "200": {description: Stored, content: {application/json: {schema: {$ref: "#/components/schemas/Shift"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/news/merge:
    post:
      summary: Store the new posts and withdrawals of a static copy
      requestBody: {required: true, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Post"}}}}}
      responses:
        "200": {description: Stored, content: {application/json: {schema: {type: object, properties: {added: {type: integer}}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/recovery:
    get:
      summary: Each guest's recovery status, and a node's recovery plan
      parameters:
        - {name: node, in: query, description: Only this node's guests and its plan, schema: {type: string}}
        - {name: trial, in: query, description: The guest whose restore test is wanted, schema: {type: integer}}
      responses:
        "200": {description: Found, content: {application/json: {schema: {$ref: "#/components/schemas/Recovery"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/recovery/guests.csv:
    get:
      summary: Each guest's recovery status as CSV
      parameters:
        - {name: node, in: query, description: Only this node's guests, schema: {type: string}}
      responses:
        "200": {description: One row for each guest, content: {text/csv: {schema: {type: string}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/recovery/report:
    get:
      summary: A month's report on promises, restore tests and outages, for a customer; needs the role approve or operate
      parameters:
        - {name: month, in: query, description: "In the service's time zone. Default: the last complete month", schema: {type: string}, example: 2026-11}
        - {name: customer, in: query, description: Only this customer's guests, schema: {type: string}}
        - {name: as, in: query, description: A self-contained page instead of JSON, schema: {enum: [html]}}
      responses:
        "200":
          description: Found
          content:
            application/json: {schema: {$ref: "#/components/schemas/MonthlyRecoveryReport"}}
            text/html: {schema: {type: string}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/rounds:
    get:
      summary: "At most 50 rolling updates: the running one, the upcoming ones, then those that have ended, newest first"
      responses:
        "200": {description: Found, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Round"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/rounds/{round}:
    get:
      summary: The state of a rolling update
      parameters: [{name: round, in: path, required: true, description: Its name or its id, schema: {type: string}}]
      responses:
        "200": {description: Found, content: {application/json: {schema: {$ref: "#/components/schemas/Round"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/rounds/{round}/report:
    get:
      summary: The report of a rolling update
      parameters: [{name: round, in: path, required: true, description: Its name or its id, schema: {type: string}}]
      responses:
        "200": {description: Found, content: {application/json: {schema: {$ref: "#/components/schemas/RoundReport"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/schedules:
    get:
      summary: The schedules for rolling updates, those of the configuration first
      responses:
        "200": {description: Found, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/UpdateSchedule"}}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/round-plan:
    post:
      summary: What a rolling update would do; nothing is stored
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RoundFile"}}}}
      responses:
        "200": {description: Found, content: {application/json: {schema: {$ref: "#/components/schemas/Round"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/drill:
    post:
      summary: Test one link of a drill. Go through the links in order, and ask again every few seconds while one is waiting
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id, node, link]
              properties:
                id: {type: string, description: Twelve random hexadecimal digits that all requests of a drill share}
                node: {type: string}
                link: {type: string, enum: [sensor, scrape, rules, alerting, route, webhook, policy, channels, ticket]}
      responses:
        "200":
          description: The result of the test
          content:
            application/json:
              schema:
                type: object
                required: [result, text]
                properties:
                  result: {type: string, enum: [passed, skipped, waiting, failed]}
                  text: {type: string}
                  not_checked: {type: boolean, description: The link is skipped because pitlane cannot read it}
                  would_wait: {type: boolean, description: "The link has passed, but a repair could not begin today. Omitted if false."}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/reload:
    post:
      summary: Reload the configuration and the policies
      responses:
        "200": {description: The configuration in force, content: {application/json: {schema: {$ref: "#/components/schemas/InForce"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/sessions:
    get:
      summary: Running sessions; your own, or all with the role operate for all clusters
      responses:
        "200": {$ref: "#/components/responses/Sessions"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/sessions/revoke:
    post:
      summary: End one session, or all of a person
      requestBody:
        required: true
        content:
          application/json:
            schema:
              oneOf:
                - {type: object, required: [id], properties: {id: {type: string}}}
                - {type: object, required: [person], properties: {person: {type: string}}}
      responses:
        "200": {$ref: "#/components/responses/Sessions"}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/requests:
    post:
      summary: Send a request, such as a drain or an approval
      parameters:
        - {name: Idempotency-Key, in: header, description: The same person with the same key and body asks once, schema: {type: string, minLength: 1, maxLength: 200}}
        - {name: Pitlane-Revision, in: header, description: One of the status's revisions. The request is refused if what it depends on has changed since, schema: {type: string}}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Ask"}}}}
      responses:
        "202": {description: Stored, content: {application/json: {schema: {$ref: "#/components/schemas/Receipt"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/requests/{request}:
    get:
      summary: What became of a request
      parameters: [{name: request, in: path, required: true, schema: {type: string}}]
      responses:
        "200": {description: The reply, content: {application/json: {schema: {$ref: "#/components/schemas/Answered"}}}}
        default: {$ref: "#/components/responses/Error"}
  /api/v1/openapi.yaml:
    get:
      summary: This description
      security: []
      responses: {"200": {description: OpenAPI 3.1, content: {application/yaml: {schema: {type: string}}}}}
  /alerts/alertmanager:
    post:
      summary: Alertmanager's webhook
      requestBody: {required: true, content: {application/json: {schema: {type: object}}}}
      responses: {"200": {description: Stored}, default: {$ref: "#/components/responses/Error"}}
  /alerts/webhook:
    post:
      summary: The plain webhook for other monitoring systems; needs monitor.webhook
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/WebhookReport"}}}}
      responses:
        "200":
          description: Stored
          content: {application/json: {schema: {type: object, required: [outcome], properties: {outcome: {enum: [fired, still_firing, resolved, not_firing, outdated]}, warning: {type: string, description: Why a valid report probably has no effect}}}}}
        "400":
          description: The report has mistakes
          content: {application/json: {schema: {type: object, required: [error, mistakes], properties: {outcome: {const: malformed}, error: {type: string}, mistakes: {type: array, items: {type: string}}}}}}
        default: {$ref: "#/components/responses/Error"}
  /metrics:
    get:
      summary: Metrics for Prometheus
      responses: {"200": {description: Text, content: {text/plain: {schema: {type: string}}}}, default: {$ref: "#/components/responses/Error"}}
  /livez:
    get:
      summary: Does the process run?
      security: []
      responses: {"200": {description: It does}}
  /readyz:
    get:
      summary: Can it read the cluster, and does its store work?
      security: []
      responses: {"200": {description: It does}, "503": {description: "No, with the reason"}}

components:
  securitySchemes:
    token: {type: http, scheme: bearer}

  parameters:
    node: {name: node, in: path, required: true, schema: {type: string}, example: pve1}
    case: {name: case, in: path, required: true, schema: {type: integer}}
    customer: {name: customer, in: path, required: true, schema: {type: string}, example: acme}
    after: {name: after, in: query, description: Entries after this sequence number, schema: {type: integer, minimum: 0, default: 0}}
    limit: {name: limit, in: query, schema: {type: integer, minimum: 0, maximum: 1000, default: 1000}}

  responses:
    Status: {description: As of the last poll, content: {application/json: {schema: {$ref: "#/components/schemas/Status"}}}}
    Sessions: {description: Newest first, content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Session"}}}}}
    Error:
      description: The text says what to do instead
      content: {application/json: {schema: {type: object, required: [error], properties: {error: {type: string}}}}}

  schemas:
    Time: {type: string, format: date-time}
    Span: {type: string, description: "A span of time, such as 4h or 1m30s", pattern: '^([0-9.]+(ms|s|m|h|d|w|y))+$'}
    Phase: {enum: [confirming, preparing, draining, handed-over, proving, giving-back, stranded, closed]}
    Session:
      type: object
      required: [id, person, login, role, address, started_at, expires_at]
      properties:
        id: {type: string}
        person: {type: string, description: The name that the journal records}
        login: {type: string, description: "A token's name, or an account such as proxmox:alice@pve"}
        role: {enum: [read, technician, approve, operate]}
        address: {type: string, description: From where the person signed in}
        started_at: {$ref: "#/components/schemas/Time"}
        expires_at: {$ref: "#/components/schemas/Time"}
    Judgement:
      description: Yes with the time at which it was true, or no with the reason. A yes is never older than 15 s
      oneOf:
        - {type: object, required: [Ok], properties: {Ok: {$ref: "#/components/schemas/Time"}}}
        - {type: object, required: [Err], properties: {Err: {type: string}}}
    Wait:
      description: Something that is in the way. `wait` names it, the other fields depend on it
      type: object
      required: [wait]
      properties: {wait: {type: string}}
      additionalProperties: true
    Status:
      type: object
      required: [version, now, mode, ready, turns, members, cases, faults, unplaced]
      properties:
        version: {type: string}
        now: {$ref: "#/components/schemas/Time"}
        mode: {enum: [observe, approve, act]}
        ready: {type: boolean}
        turns: {type: boolean}
        blind: {type: [string, "null"]}
        failing: {type: [string, "null"]}
        led_by: {type: string}
        members: {type: array, items: {type: string}}
        assessment: {$ref: "#/components/schemas/Assessment"}
        nodes: {type: array, items: {$ref: "#/components/schemas/Situation"}}
        not_asked: {type: object, additionalProperties: {type: string}}
        access_warnings: {type: array, items: {type: string}}
        watch_warnings: {type: array, items: {type: string}, description: Why a failed fan would or might go unnoticed}
        pin_warnings: {type: array, items: {type: string}}
        token:
          type: [object, "null"]
          properties:
            lacks: {type: array, items: {type: string}}
            also_lacks: {type: array, items: {type: string}}
            too_much: {type: array, items: {type: string}}
            needed_for_backups: {type: array, items: {type: string}}
        unreadable: {type: [integer, "null"]}
        config: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/InForce"}]}
        turn_at: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        pace: {$ref: "#/components/schemas/Span"}
        paused:
          type: [object, "null"]
          properties:
            by: {type: string}
            at: {$ref: "#/components/schemas/Time"}
            reason: {type: string}
            later:
              type: array
              description: Further pauses, oldest first
              items: {type: object, properties: {by: {type: string}, at: {$ref: "#/components/schemas/Time"}, reason: {type: string}}}
        revisions:
          type: object
          description: The revision of each thing that a request can change, for the header Pitlane-Revision
          additionalProperties: {type: string}
        kill_file: {type: boolean}
        kill_files: {type: array, items: {type: string}, description: The paths of the kill files that exist}
        site: {$ref: "#/components/schemas/SiteFeatures"}
        has_ticket_system: {type: boolean, description: Work orders go to a ticket system or a mailbox}
        lacks_alert_source: {type: boolean, description: Nothing can report a hardware fault}
        round: {type: string, description: The state of the running rolling update}
        outages: {type: object, additionalProperties: {type: string}}
        restore_tests: {type: array, items: {$ref: "#/components/schemas/RunningRestoreTest"}}
        red_cards: {type: integer}
        red_cause:
          type: object
          description: The most frequent cause of a red recovery status
          properties: {kind: {type: string}, guests: {type: integer}}
        cases: {type: array, items: {$ref: "#/components/schemas/CaseLine"}}
        faults: {type: array, items: {$ref: "#/components/schemas/Fault"}}
        unplaced: {type: array, items: {type: object}}
        unplaced_more: {type: integer}
        alerts_unseen: {type: array, items: {type: string}}
    SiteFeatures:
      type: object
      description: The optional parts that are configured. Messages and pages mention only these
      properties:
        customers: {type: boolean}
        status_page: {type: boolean}
        technicians: {type: boolean}
    InForce:
      type: object
      required: [since, needs_restart]
      properties:
        since: {$ref: "#/components/schemas/Time"}
        needs_restart: {type: array, items: {type: string}}
        tickets_lack: {type: array, items: {type: string}}
        new_notes: {type: array, items: {type: string}}
        refused:
          type: [object, "null"]
          properties: {at: {$ref: "#/components/schemas/Time"}, mistakes: {type: array, items: {type: string}}}
    Concern:
      type: object
      required: [kind, headline, detail, guests_down, actor, choices]
      properties:
        kind:
          enum: [cluster-stopped, lost-quorum, paused, unreadable, may-run-twice, node-failed, down-during-update, question, approval, blocked,
            guest-down, fault-before-date, not-repaired, overdue, update-stuck, customers-object, node-in-repair, upcoming-update, alert,
            channel-fails, node-offline, stalled, work, waiting]
        headline: {type: string}
        detail: {type: string}
        since: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        guests_down: {type: integer, description: The guests that are down or may be}
        actor: {enum: [operator, technician, pitlane, nobody]}
        step:
          enum: [other, set-date, approve, await-answers, confirm-hands-off, report-done, end-case]
          description: What the actor has to do next. With `other`, the detail and the choices say it.
        node: {type: [string, "null"]}
        case: {type: [integer, "null"]}
        choices:
          type: array
          items:
            type: object
            properties:
              label: {type: string}
              consequence: {type: string}
              page: {type: [string, object], description: The page of the web UI}
              command: {type: [string, "null"]}
    Assessment:
      type: object
      description: What is wrong or under way. The overview, the metrics and `pitlane status` show the same
      required: [concerns]
      properties:
        concerns:
          type: array
          description: The worst first
          items: {$ref: "#/components/schemas/Concern"}
        lost_quorum:
          type: object
          properties:
            since: {$ref: "#/components/schemas/Time"}
            member: {type: string, description: The member that answers}
            present: {type: array, items: {type: string}}
            missing:
              type: array
              items:
                type: object
                properties:
                  node: {type: string}
                  guests: {type: array, items: {type: integer}, description: The guests that ran on it}
                  guest_names: {type: array, items: {type: string}, description: Their last known names}
                  is_confirmed_off: {type: boolean}
                  answers: {type: boolean}
            votes_left: {type: integer}
            votes_total: {type: integer}
            commands: {type: array, items: {type: string}, description: Empty until every missing node is confirmed off}
    Situation:
      type: object
      description: The state of a node, and who has to act
      required: [node, condition, needs, actor]
      properties:
        node: {type: string}
        condition: {enum: [failed, cluster-stopped, out, disk-change, part-change, not-seen, waits, watched, in-service]}
        case: {type: [integer, "null"]}
        actor: {enum: [operator, technician, pitlane, nobody]}
        out_cause: {enum: [ha-maintenance, unused-by-ha, osds-down, ceph-flag], description: Why an online node counts as out although no case has taken it out}
        unreachable_guests: {type: array, description: The guests on a node that is offline and does not count as failed yet, items: {type: integer}}
        needs:
          type: array
          description: What operators have to do, most urgent first
          items:
            type: object
            required: [need]
            properties:
              need: {enum: [quorum, reboot, recovery, answer, approval, blocked, guest-down, fault-before-date, paged, customers]}
              is_missing: {type: boolean, description: "With `quorum`: the member that answers does not reach this node"}
              waiting_for_ha: {type: integer, description: "With `guest-down`: a guest that waits for `pve-ha-lrm` on this node"}
              objections: {type: integer}
              calls: {type: integer}
        failure:
          type: [object, "null"]
          properties:
            cause: {enum: [offline, storage-lost, gone], description: "`gone`: the node is back, and guests are still down"}
            since: {$ref: "#/components/schemas/Time"}
            guests_down: {type: integer}
            has_plan: {type: boolean}
            proved_off: {type: boolean}
            begun: {type: boolean}
            next_step: {enum: [prove-off, begin, restore-guests, repair]}
            automatic: {enum: [awaits-approval, at-work, held-back, needs-operator], description: "Refines `begin` and `restore-guests` if pitlane can bring the guests back itself"}
            left_down: {type: array, items: {type: integer}, description: "The guests that are still down, but were skipped, singly or by closing the recovery"}
            may_run_twice: {type: array, items: {type: integer}, description: "The guests that were taken from the offline node, if it has answered since"}
            caused_by_failback: {type: boolean, description: "The node itself has not failed: a failback has left the guests stopped on it. Omitted if false."}
            is_starting: {type: boolean, description: An operator has just had the offline node switched on. Omitted if false.}
    Node:
      type: object
      required: [name, state]
      properties:
        name: {type: string}
        state: {enum: [in-service, needs-person, out, disk-change, part-change, not-seen, waits, watched]}
        situation: {$ref: "#/components/schemas/Situation"}
        out: {type: boolean, description: "Its case has taken it out of service, also if a person is needed"}
        online: {type: boolean, description: Absent if the cluster cannot be read}
        case: {type: [integer, "null"]}
        phase: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Phase"}], description: The phase of its case}
        updated_in_place: {type: boolean, description: "The node is updated in place, so it has its guests even in the phase handed-over"}
        load:
          type: [object, "null"]
          properties:
            guests: {type: integer}
            stopped: {type: integer}
            memory: {type: integer, description: Bytes}
            memory_used: {type: integer, description: Bytes}
            uptime: {type: integer, description: Seconds}
        osds: {type: [object, "null"], properties: {up: {type: integer}, all: {type: integer}}}
        last_fault:
          type: [object, "null"]
          properties: {what: {type: string}, at: {$ref: "#/components/schemas/Time"}, fires: {type: boolean}}
        verdict:
          type: [object, "null"]
          properties:
            at: {$ref: "#/components/schemas/Time"}
            answer: {enum: ["yes", "no", not-now, unseen]}
            why: {type: string}
    Fault:
      type: object
      required: [key, policy, episodes]
      properties:
        key: {$ref: "#/components/schemas/Part"}
        policy: {type: string}
        place:
          type: object
          description: Where the part is
          properties:
            bay: {type: string}
            is_bay_unconfirmed: {type: boolean, description: The disk may have left this bay. Omitted if false}
            serial: {type: string}
            unnamed_member: {type: string, enum: [unidentified, resilvering], description: Why the fault of a ZFS pool names no disk}
        episodes:
          type: array
          items: {type: object, required: [fingerprint, starts_at], additionalProperties: true, properties: {fingerprint: {type: string}, starts_at: {$ref: "#/components/schemas/Time"}, annotations: {type: object, properties: {summary: {type: string}, runbook_url: {type: string}}}}}
    Part:
      type: object
      required: [node, class, component]
      properties: {node: {type: string}, class: {type: string}, component: {type: string}}
    PatchReport:
      type: object
      required: [now, nodes, firmware_differences]
      properties:
        now: {$ref: "#/components/schemas/Time"}
        nodes: {type: array, items: {$ref: "#/components/schemas/NodePatches"}}
        firmware_differences:
          type: array
          items:
            type: object
            required: [maker, model, firmware, versions]
            properties:
              maker: {type: string}
              model: {type: string}
              firmware: {enum: [bios, bmc]}
              versions: {type: object, description: The nodes by version, additionalProperties: {type: array, items: {type: string}}}
    NodePatches:
      type: object
      required: [node, status, unknown, is_current, software, read_at, firmware, firmware_read_at, firmware_unknown, firmware_differs]
      properties:
        node: {type: string}
        status: {enum: [up-to-date, updates-pending, reboot-due, unknown]}
        unknown: {type: array, items: {type: string}, description: Why the node may need more than is shown}
        is_current: {type: boolean, description: "Whether `software` is recent, and no later reading has failed"}
        read_at: {type: [string, "null"], format: date-time}
        software:
          type: [object, "null"]
          required: [source, pending, security, reboot_due, kernel]
          properties:
            source: {enum: [helper, proxmox-api], description: "Proxmox's API lists only its main packages"}
            pending: {type: integer}
            security: {type: [integer, "null"]}
            held: {type: array, items: {type: string}}
            kept_back:
              type: object
              description: The newer versions that apt does not install, by package. Absent if the source does not say
              additionalProperties:
                type: object
                required: [candidate, reason]
                properties: {candidate: {type: string}, reason: {enum: [dependency, hold, phasing]}, unmet: {type: string}}
            lists_fetched_at: {type: [string, "null"], format: date-time}
            reboot_due:
              type: [object, "null"]
              required: [reason, since]
              properties: {reason: {type: string}, since: {$ref: "#/components/schemas/Time"}}
            boot_id: {type: [string, "null"]}
            kernel: {type: string}
            next_kernel: {type: [string, "null"]}
            pinned_kernel: {type: [string, "null"]}
            proxmox: {type: [string, "null"]}
            ceph: {type: [string, "null"]}
            problems: {type: array, items: {type: string}}
        firmware:
          type: [object, "null"]
          properties:
            maker: {type: [string, "null"]}
            model: {type: [string, "null"]}
            bios: {type: [string, "null"]}
            bmc: {type: [string, "null"]}
        firmware_read_at: {type: [string, "null"], format: date-time}
        firmware_unknown: {type: [string, "null"], description: "Why `firmware` is missing or outdated"}
        firmware_differs: {type: array, items: {enum: [bios, bmc]}}
        packages:
          description: Only in the report of one node
          type: array
          items:
            type: object
            required: [name, installed, candidate, security]
            properties:
              name: {type: string}
              installed: {type: [string, "null"], description: Null for a new package}
              candidate: {type: [string, "null"], description: Null for a package that is removed}
              security: {type: [boolean, "null"]}
    HardwareReport:
      type: object
      required: [now, monitor, senders, led_by, nodes, ignore_warnings]
      properties:
        now: {$ref: "#/components/schemas/Time"}
        monitor: {type: boolean, description: Whether the built-in monitor is switched on}
        senders:
          description: Whether Alertmanager is polled, and whether anybody may deliver alerts
          type: object
          required: [alertmanager, webhook]
          properties: {alertmanager: {type: boolean}, webhook: {type: boolean}}
        led_by: {type: [string, "null"], description: "The other instance that leads, and has the readings; `nodes` is then empty"}
        ignore_warnings: {type: array, items: {type: string}, description: "A sentence for each entry of `monitor.ignore` that matches no node or no part"}
        fan_evidence: {type: object, description: "For `pitlane doctor`; its fields may change"}
        nodes:
          type: array
          items:
            type: object
            required: [node, health, groups, sources, not_watched]
            properties:
              node: {type: string}
              health: {$ref: "#/components/schemas/PartHealth"}
              groups:
                type: array
                items:
                  type: object
                  required: [class, health, parts]
                  properties:
                    class: {enum: [fan, power-supply, temperature, memory, storage-controller, disk, zfs-pool, system, null]}
                    health: {$ref: "#/components/schemas/PartHealth"}
                    parts: {type: array, items: {$ref: "#/components/schemas/WatchedPart"}}
              sources:
                type: array
                items:
                  type: object
                  required: [source, state, incomplete, read_at, every, failure]
                  properties:
                    source: {$ref: "#/components/schemas/MonitorSource"}
                    state: {enum: [current, pending, old, failed, absent]}
                    incomplete: {type: boolean, description: The last reading lacks some parts}
                    read_at: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
                    every: {type: string}
                    failure: {type: [string, "null"]}
              not_watched:
                type: array
                items:
                  type: object
                  required: [kind, what, why, remedy]
                  properties:
                    kind: {enum: [monitor-off, no-bmc, no-answer, incomplete, assumed-empty, not-offered, no-smart, no-wear, behind-controller, no-event-log, ignored, never-watched]}
                    what: {type: string}
                    why: {type: string}
                    remedy: {type: string}
                    in_band_obstacle:
                      description: Why the BMC cannot be asked through the root helper.
                      enum: [node-offline, node-starting, no-device, no-package, watchdog, no-helper, old-helper, access-refused, helper-silent]
    MonitorSource: {enum: [disk-list, smart, zfs-pools, ceph-devices, bmc-summary, bmc-details, bmc-event-log]}
    PartHealth: {enum: [good, warning, critical, absent, unknown]}
    WatchedPart:
      type: object
      required: [name, health, ignored, alert_since, findings]
      properties:
        name: {type: string}
        health: {$ref: "#/components/schemas/PartHealth"}
        ignored: {type: boolean}
        assumed_empty: {type: boolean, description: That its slot is empty is only a guess}
        explained: {type: boolean, description: It is a bad overall health that other parts explain}
        alert_since: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        model: {type: [string, "null"]}
        serial: {type: [string, "null"]}
        bay: {type: [string, "null"]}
        is_bay_unconfirmed: {type: boolean, description: The disk may have left this bay. Omitted if false}
        device: {type: [string, "null"]}
        osds: {type: array, items: {type: integer}}
        counters: {type: object, additionalProperties: {type: integer}, description: "pending-sectors, reallocated-sectors, media-errors, life-left-percent"}
        findings:
          description: What each source says. The worst of those that count is the part's health
          type: array
          items:
            type: object
            required: [source, health, text, at, counts]
            properties:
              source: {oneOf: [{$ref: "#/components/schemas/MonitorSource"}, {enum: [alertmanager, webhook, monitor]}]}
              health: {$ref: "#/components/schemas/PartHealth"}
              text: {type: string}
              at: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
              counts: {type: boolean, description: "False if the reading is too old, or was good and its source has failed since"}
    PartHistory:
      type: object
      required: [node, class, component, fires, dealt_with, failed]
      properties:
        node: {type: string}
        class: {type: string}
        component: {type: string}
        fires: {type: boolean}
        dealt_with: {type: boolean}
        failed:
          type: array
          items:
            type: object
            required: [from, until]
            properties: {from: {$ref: "#/components/schemas/Time"}, until: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}}
    Judged:
      type: object
      required: [verdict, plan]
      properties:
        clear_if_shut_down: {type: array, items: {type: integer}, description: The guests whose shutdown would make the verdict yes}
        verdict: {$ref: "#/components/schemas/Verdict"}
        plan: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Plan"}]}
        in_place: {$ref: "#/components/schemas/Judged"}
        manual_drain: {$ref: "#/components/schemas/Judged"}
        effect: {$ref: "#/components/schemas/Effect"}
    Verdict:
      type: object
      required: [node, at, checks]
      properties:
        node: {type: string}
        at: {$ref: "#/components/schemas/Time"}
        checks:
          type: array
          items:
            type: object
            required: [name, answer, reading]
            properties:
              name: {type: string}
              answer: {enum: [pass, warn, block, unknown, not-applicable]}
              reading: {type: string}
              age: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Span"}]}
              reasons: {type: array, items: {$ref: "#/components/schemas/Wait"}}
              notes: {type: array, description: Planned downtime and limits of the design, items: {$ref: "#/components/schemas/Wait"}}
        cards: {type: array, items: {type: object}, description: What could be restored of each guest}
    Plan:
      type: object
      required: [node, moves, ha, stops, stays, warnings]
      properties:
        node: {type: string}
        maintenance: {type: boolean}
        noout: {type: [string, "null"]}
        moves: {type: array, items: {$ref: "#/components/schemas/Move"}}
        ha: {type: object, description: Guest → nodes that HA may choose, additionalProperties: {type: array, items: {type: string}}}
        ha_requests: {type: object, description: Container → the node to which HA is asked to move it before maintenance, additionalProperties: {type: string}}
        ha_expected: {type: object, description: Guest → when HA is expected to move it, additionalProperties: {$ref: "#/components/schemas/Expected"}}
        stops: {type: object, description: Guest → why it is shut down, additionalProperties: {type: string}}
        starts_at_boot: {type: array, description: Those of `stops` that Proxmox would start when the node boots, items: {type: integer}}
        stays: {type: object, description: Guest → why it stays, additionalProperties: {type: string}}
        in_place: {type: array, items: {type: integer}}
        disks: {type: array, description: "The disks to replace, with bay and serial number", items: {type: string}}
        part_in_place: {type: string, description: "A power supply, fan or pool member that is replaced while the node runs"}
        canary: {type: integer}
        warnings: {type: array, description: Planned downtime and warnings, items: {$ref: "#/components/schemas/Wait"}}
        timing_changes: {type: integer, description: "Part of the hash; it changes with the date or the emergency of the work"}
        design_limits: {type: array, items: {$ref: "#/components/schemas/Wait"}}
        forecast: {$ref: "#/components/schemas/Forecast"}
    Move:
      type: object
      required: [guest, name, kind, to, how]
      properties:
        guest: {type: integer}
        name: {type: string}
        kind: {enum: [qemu, lxc]}
        to: {type: string}
        how: {enum: [live, live-with-disks, offline, restart, to-replica, restart-with-disks]}
        from: {type: string}
        after: {type: array, items: {type: integer}}
        expected: {$ref: "#/components/schemas/Expected"}
    Expected: {type: object, description: Seconds from the beginning of the drain, properties: {begins: {type: integer}, ends: {type: integer}}}
    Forecast:
      type: object
      properties:
        secs: {type: integer}
        stream: {type: integer, description: Bytes per second}
        basis: {$ref: "#/components/schemas/Basis"}
    Basis:
      type: object
      required: [from]
      properties: {from: {enum: [default, measured]}, migrations: {type: integer}, days: {type: integer}}
    Effect:
      type: object
      required: [guests, nodes]
      properties:
        guests:
          type: object
          additionalProperties:
            type: object
            required: [name, fate]
            properties: {name: {type: string}, fate: {enum: [keeps-running, restarts, off-during-the-work, was-off]}}
        nodes:
          type: object
          description: Memory of the targets, in bytes
          additionalProperties: {type: object, properties: {memory: {type: integer}, before: {type: integer}, after: {type: integer}}}
    DrainTimes:
      type: object
      properties:
        since: {$ref: "#/components/schemas/Time"}
        until: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        planned: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Forecast"}]}
        total_secs: {type: integer, description: From the beginning of the drain to the hand-over}
        paused_secs: {type: integer, description: In which no guest moved because pitlane was paused}
    TimeBox:
      type: object
      properties:
        within: {$ref: "#/components/schemas/Span"}
        since: {$ref: "#/components/schemas/Time"}
        ends: {$ref: "#/components/schemas/Time"}
        way_back: {$ref: "#/components/schemas/Span"}
        abort_by: {$ref: "#/components/schemas/Time"}
        done_by: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        empty: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        home: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        basis: {$ref: "#/components/schemas/Basis"}
        scope: {enum: [return, work, suspended], description: "What is due at `ends`: the node's return, the report that the work is done, or nothing"}
    CaseLine:
      type: object
      required: [id, node, phase, since, age, opened_at, text]
      properties:
        id: {type: integer}
        node: {type: string}
        phase: {$ref: "#/components/schemas/Phase"}
        updated_in_place: {type: boolean, description: "The node is updated in place, so it has its guests even in the phase handed-over"}
        since: {$ref: "#/components/schemas/Time"}
        age: {$ref: "#/components/schemas/Span"}
        opened_at: {$ref: "#/components/schemas/Time"}
        text: {type: string}
        took: {$ref: "#/components/schemas/DrainTimes"}
        time_box: {$ref: "#/components/schemas/TimeBox"}
    Case:
      description: As it is stored. What a phase needs stands beside its name
      type: object
      required: [id, node, policy, origin, opened_at, faults, phase, owed]
      additionalProperties: true
      properties:
        id: {type: integer}
        node: {type: string}
        policy: {type: string}
        opened_at: {$ref: "#/components/schemas/Time"}
        faults: {type: array, items: {$ref: "#/components/schemas/Part"}}
        phase: {type: object, required: [phase], additionalProperties: true, properties: {phase: {$ref: "#/components/schemas/Phase"}}}
        wait: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Wait"}]}
        has_old_approval: {type: boolean, description: "pitlane was away, so a drain needs a new approval. Omitted if false"}
        is_unread_drbd_accepted: {type: boolean, description: "Its plan warned that DRBD is unread. Omitted if false"}
        soak: {type: object, additionalProperties: true, description: What a running soak remembers. Omitted otherwise}
        has_dated_ticket_id: {type: boolean, description: "The id in its ticket ends with digits from `opened_at`. Omitted if false"}
        proven_claim: {type: object, additionalProperties: true, description: The report of the work that last passed the checks}
    CustomerLedger:
      type: object
      required: [case, customers, undisturbed, unowned]
      properties:
        case: {type: integer, description: "The case's number, or the one that a rolling update has reserved for its announcement"}
        round: {type: string, description: The rolling update that the emails are about}
        undisturbed: {type: integer, description: Customers who need no email; counted until the work begins}
        unowned: {type: array, items: {type: integer}, description: Interrupted guests without a known owner}
        unseen: {type: [string, "null"], description: Why the list of customers cannot be read}
        customers:
          type: array
          items:
            type: object
            required: [id, name, standing, to_call, letters]
            properties:
              id: {type: string}
              name: {type: string}
              phone: {type: [string, "null"]}
              standing: {enum: [objected, wants-a-call, bounced, not-reached, queued, accepted, opened, answered, draft]}
              to_call: {type: boolean}
              answer:
                type: [object, "null"]
                required: [at, choice, text]
                additionalProperties: true
                properties: {choice: {enum: [read, later, call]}, text: {type: string}, by: {type: [string, "null"]}}
              letters: {type: array, items: {$ref: "#/components/schemas/Letter"}}
    Letter:
      description: As it is stored. `delivery.tries` has the outcome on each route
      type: object
      required: [customer, case, number, occasion, update, guests, delivery]
      additionalProperties: true
      properties:
        occasion: {enum: [announced, reminder, moved, changed, postponed, cancelled, begun, late, finished, outage, outage-update, recovered]}
    Route: {type: object, required: [channel, address], properties: {channel: {type: string}, address: {type: string}}}
    Preview:
      type: object
      required: [to, subject, body]
      properties: {to: {type: array, items: {$ref: "#/components/schemas/Route"}}, subject: {type: string}, body: {type: string}}
    RecordedAnswer:
      type: object
      required: [answer]
      properties: {answer: {enum: [read, later, call, bounced]}, text: {type: string, maxLength: 400}}
    CustomerData:
      type: object
      required: [customer, letters, answers, opened]
      properties:
        customer: {type: [object, "null"], description: From the list of customers}
        letters: {type: array, items: {$ref: "#/components/schemas/Letter"}}
        answers: {type: array, items: {type: object}}
        opened: {type: array, items: {type: object}}
    CaseView:
      type: object
      required: [now, case, story, safe_to_power_off]
      properties:
        now: {$ref: "#/components/schemas/Time"}
        case: {$ref: "#/components/schemas/Case"}
        situation: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Situation"}]}
        concern: {$ref: "#/components/schemas/Concern"}
        takes_pitlane_down: {type: boolean, description: The work may switch off the node on which pitlane is installed}
        own_guest: {type: integer, description: The guest in which pitlane is configured to run}
        letters_on_approval: {type: integer, description: How many customers get an email when the plan is approved}
        objections:
          type: array
          description: Open objections and wishes for a call; only for the roles approve and operate
          items:
            type: object
            properties:
              customer: {type: string}
              name: {type: string}
              wants_call: {type: boolean}
              text: {type: string}
              at: {$ref: "#/components/schemas/Time"}
        story: {type: array, items: {$ref: "#/components/schemas/StoryLine"}}
        safe_to_power_off: {$ref: "#/components/schemas/Judgement"}
        safe_to_pull: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Judgement"}]}
        progress: {type: [object, "null"], properties: {done: {type: integer}, all: {type: integer}}}
        time_box: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/TimeBox"}]}
        proof:
          description: The health checks while the repair is verified. `why` is null for a check that passes
          type: array
          items: {type: object, properties: {check: {type: string}, why: {type: [string, "null"]}}}
        moves: {type: array, items: {$ref: "#/components/schemas/GuestMove"}}
        moved_guests: {type: array, items: {$ref: "#/components/schemas/MovedGuest"}}
        running_migrations: {type: array, items: {$ref: "#/components/schemas/RunningMigration"}}
        checklist:
          description: The steps of the work order, while there is one. `done` is true once the technician has ticked the step
          type: array
          items: {type: object, required: [text, done], properties: {text: {type: string}, done: {type: boolean}}}
        site: {$ref: "#/components/schemas/SiteFeatures"}
        sheet_link: {type: string, description: "The job sheet's link, for the roles technician and operate. A path if `http.public_url` is not set"}
    Conversation:
      type: object
      required: [case, node, messages, newest, hold, photos]
      properties:
        case: {type: integer}
        node: {type: string}
        newest: {type: integer, description: The number of the newest message}
        hold: {description: Why the work is stopped, oneOf: [{type: "null"}, {$ref: "#/components/schemas/Wait"}]}
        photos: {type: array, items: {type: string}}
        messages:
          type: array
          items:
            type: object
            required: [number, at, by, side, text, photos, report, then, read_at, open]
            properties:
              number: {type: [integer, "null"], description: Null for a note that expects no answer}
              at: {$ref: "#/components/schemas/Time"}
              by: {type: string}
              side: {enum: [technician, operator]}
              text: {type: string}
              photos: {type: array, items: {type: string}}
              report: {enum: [more-damage, cannot-finish, wrong-machine, null]}
              then: {enum: [stop, go-on, null]}
              read_at: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
              open: {type: boolean, description: It waits for an operator}
    MovedGuest:
      type: object
      required: [guest, name, kind, moves]
      properties:
        guest: {type: integer}
        name: {type: string}
        kind: {type: string}
        moves:
          type: array
          items:
            type: object
            required: [from, to, arrived_at, pause_ms, sign_of_life]
            properties:
              from: {type: string}
              to: {type: string}
              arrived_at: {$ref: "#/components/schemas/Time"}
              pause_ms: {type: [integer, "null"], description: "From the task's log: a lower bound for a VM; for a container, the time that it was off. Null if it is unknown"}
              sign_of_life: {type: string, enum: [not-observed, seen-alive, cut-off, silent, hung, stopped]}
        trouble: {type: [string, object], description: "What is wrong with it now: silent, cut-off, off, or hung with QEMU's state"}
    MoveSummary:
      description: Left out if no guest has moved. A guest counts once for each case
      type: object
      properties:
        guests: {type: integer, description: Those that were watched as they moved}
        moved_while_off: {type: integer, description: Further guests. Only reports of cases and updates count them}
        unmeasured: {type: integer, description: The same for guests that moved unwatched}
        moves: {type: integer}
        moves_max: {type: integer, description: The most moves of one guest}
        vms: {$ref: "#/components/schemas/PauseSummary"}
        containers: {$ref: "#/components/schemas/PauseSummary"}
        seen_alive: {type: integer}
        not_observed: {type: integer}
        failed: {type: integer, description: "The guests that were cut off, fell silent, hung or stopped after a move"}
    PauseSummary:
      type: object
      properties:
        longest_ms: {type: [integer, "null"]}
        unknown: {type: integer, description: The moves whose pause is unknown}
    RunningMigration:
      type: object
      required: [guest, to, elapsed_secs, transfer]
      properties:
        guest: {type: integer}
        to: {type: [string, "null"]}
        elapsed_secs: {type: integer}
        transfer:
          description: The current copy of a disk or of the memory. It is read from the task's log after 15 seconds
          type: [object, "null"]
          required: [is_disk, sent_bytes, bytes_per_sec]
          properties:
            is_disk: {type: boolean}
            sent_bytes: {type: integer}
            bytes_per_sec: {type: [integer, "null"]}
    GuestMove:
      type: object
      required: [guest, name, to, expected, began, ended, failed]
      properties:
        guest: {type: integer}
        name: {type: string}
        to: {type: [string, "null"]}
        expected: {type: [array, "null"], description: Begin and end, items: {$ref: "#/components/schemas/Time"}}
        began: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        ended: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        failed: {type: boolean}
    StoryLine:
      type: object
      required: [seq, at, text, note]
      properties:
        seq: {type: integer}
        at: {$ref: "#/components/schemas/Time"}
        text: {type: string}
        note: {type: object, description: The same for programs, properties: {at: {$ref: "#/components/schemas/Time"}, case: {type: [integer, "null"]}, what: {type: object, required: [noted]}}}
    Report:
      type: object
      required: [case, node, ending, promises, waits, held, guests, phases, timeline, cut]
      properties:
        case: {type: integer}
        node: {type: string}
        why: {type: string}
        opened_at: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        closed_at: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        ending: {type: string}
        took: {$ref: "#/components/schemas/Span"}
        held_for: {$ref: "#/components/schemas/Span"}
        promises:
          type: array
          items:
            type: object
            properties:
              what: {type: string}
              promised: {$ref: "#/components/schemas/Span"}
              by: {$ref: "#/components/schemas/Time"}
              took: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Span"}]}
              kept: {type: [boolean, "null"]}
        waits:
          type: array
          items:
            type: object
            properties:
              what: {type: string}
              first: {$ref: "#/components/schemas/Time"}
              took: {$ref: "#/components/schemas/Span"}
              times: {type: integer}
              would_have: {type: [string, "null"]}
        held:
          type: array
          items:
            type: object
            properties:
              what: {type: string}
              since: {$ref: "#/components/schemas/Time"}
              until: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
        guests: {type: object, additionalProperties: {type: integer}}
        touched: {type: array, items: {$ref: "#/components/schemas/GuestImpact"}, description: Every guest that was moved or interrupted}
        moved_guests: {type: array, items: {$ref: "#/components/schemas/MovedGuest"}}
        late: {type: array, items: {$ref: "#/components/schemas/Line"}}
        written:
          type: array
          description: What people wrote about the work
          items: {type: object, properties: {at: {$ref: "#/components/schemas/Time"}, text: {type: string}, by: {type: string}}}
        outage:
          type: object
          description: From the failure until the last guest was back or given up
          properties:
            since: {$ref: "#/components/schemas/Time"}
            until: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        recovered: {type: array, items: {$ref: "#/components/schemas/GuestOutcome"}}
        milestones: {type: array, items: {$ref: "#/components/schemas/Line"}, description: The main events of an outage}
        vendor: {type: array, items: {$ref: "#/components/schemas/Line"}}
        phases:
          type: array
          items: {type: object, properties: {phase: {$ref: "#/components/schemas/Phase"}, updated_in_place: {type: boolean}, since: {$ref: "#/components/schemas/Time"}, took: {$ref: "#/components/schemas/Span"}, paused: {$ref: "#/components/schemas/Span"}}}
        timeline: {type: array, items: {$ref: "#/components/schemas/Line"}}
        cut: {type: integer}
    Line: {type: object, properties: {at: {$ref: "#/components/schemas/Time"}, text: {type: string}}}
    GuestImpact:
      type: object
      required: [guest, name, locked, restarting, "off"]
      properties:
        guest: {type: integer}
        name: {type: string}
        moved: {type: boolean}
        moved_while_off: {type: boolean}
        shut_down: {type: boolean}
        restarts: {type: integer}
        is_restart_measured: {type: boolean, description: "Otherwise `restarting` is the time between polls"}
        locked: {$ref: "#/components/schemas/Span"}
        paused: {$ref: "#/components/schemas/Span"}
        restarting: {$ref: "#/components/schemas/Span"}
        "off": {$ref: "#/components/schemas/Span"}
        was_found_down: {type: boolean, description: "It was off for longer than `off`. Omitted if false"}
    Reports:
      type: object
      required: [since, until, totals, cases, cut]
      properties:
        totals:
          type: object
          description: Of the whole period, also if `cases` is cut after 1,000
          properties:
            measured: {$ref: "#/components/schemas/MoveSummary"}
            cases: {type: integer}
            open: {type: integer}
            promised: {type: integer}
            kept: {type: integer}
            moved: {type: integer}
            restarted: {type: integer}
            shut_down: {type: integer}
            stay: {type: integer}
            interrupted: {type: integer}
            interrupted_secs: {type: integer}
            longest_interruption_secs: {type: integer}
            outages: {type: integer}
        since: {$ref: "#/components/schemas/Time"}
        until: {$ref: "#/components/schemas/Time"}
        cases:
          type: array
          items:
            type: object
            properties:
              case: {type: integer}
              node: {type: string}
              why: {type: string}
              opened_at: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
              closed_at: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
              ending: {type: string}
              took: {$ref: "#/components/schemas/Span"}
              interrupted: {$ref: "#/components/schemas/InterruptedGuests"}
              held_for: {$ref: "#/components/schemas/Span"}
              promised: {type: integer}
              kept: {type: integer}
              broken: {type: array, items: {type: string}}
              moved: {type: integer}
              restarted: {type: integer}
              shut_down: {type: integer}
              stay: {type: integer}
              measured: {$ref: "#/components/schemas/MoveSummary"}
              outage:
                type: object
                properties:
                  since: {$ref: "#/components/schemas/Time"}
                  stopped: {type: integer}
                  not_back: {type: integer}
                  longest_downtime: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        cut: {type: boolean}
        outages_without_case:
          type: array
          description: The outages that ended before anybody began a recovery
          items:
            type: object
            properties:
              node: {type: string}
              since: {oneOf: [{type: "null"}, {$ref: "#/components/schemas/Time"}]}
              ended_at: {$ref: "#/components/schemas/Time"}
              interrupted: {$ref: "#/components/schemas/InterruptedGuests"}
    InterruptedGuests:
      type: array
      items:
        type: object
        properties:
          guest: {type: integer}
          name: {type: string}
          secs: {type: [integer, "null"], description: Null if it was not recovered}
          is_lower_bound: {type: boolean}
          by_outage: {type: boolean}
    Owed:
      type: object
      required: [case, node, owed, shell]
      properties:
        case: {type: integer, description: "0 for a restore test, a stop of the cluster, and a recovery without a case"}
        node: {type: string}
        owed: {type: object}
        shell: {type: array, items: {type: string}}
        test_copy: {type: integer, description: The ID of the copy that a restore test has to remove}
        parked_guest: {type: integer, description: "The guest whose configuration file a recovery has parked, and has to replace or put back"}
        cluster_stop: {type: boolean, description: "The whole cluster has to be started. `node` is then any of its nodes"}
    ClusterStop:
      type: object
      required: [stop, first_order, safe_to_power_off, by_hand, turn_at]
      properties:
        stop:
          description: Null if the cluster was never stopped. The form of its other fields may change
          type: [object, "null"]
          additionalProperties: true
          properties:
            phase: {type: object, additionalProperties: true, properties: {name: {enum: [stopping, powering-off, stopped, interrupted, starting, started]}}}
            wait: {anyOf: [{$ref: "#/components/schemas/Wait"}, {type: "null"}]}
        first_order: {type: [object, "null"], description: An order that has no second person yet}
        safe_to_power_off: {type: boolean, description: "Every node was seen idle or shutting down, and the last poll found no running guest but pitlane's own"}
        by_hand: {type: array, items: {type: string}, description: The shell commands and comments that start the cluster without pitlane}
        turn_at: {$ref: "#/components/schemas/Time"}
    StopPreview:
      description: It has one of the two fields
      type: object
      properties:
        refused: {$ref: "#/components/schemas/Wait"}
        plan:
          type: object
          properties:
            options: {type: object, properties: {power_off: {type: boolean}, within: {$ref: "#/components/schemas/Span"}}}
            scope: {type: object, description: The nodes and guests. Its form may change}
            noout: {type: array, items: {type: string}}
            obstacles: {type: array, items: {$ref: "#/components/schemas/Wait"}, description: Only a stop with a deadline begins despite them}
            running_work: {type: array, items: {$ref: "#/components/schemas/Wait"}, description: Obstacles that end by themselves}
            warnings: {type: array, items: {type: string}}
            needs_second_person: {type: boolean}
    WebhookReport:
      type: object
      required: [source, key, state]
      additionalProperties: false
      properties:
        source: {type: string, pattern: '^[A-Za-z0-9._-]{1,63}$'}
        key: {type: string, minLength: 1, maxLength: 512, description: The same in all reports about one alert}
        state: {enum: [bad, good, unknown]}
        host: {type: string, maxLength: 255, description: The node or its BMC; required for bad}
        address: {type: [string, "null"], maxLength: 255}
        kind: {type: string, pattern: '^[A-Za-z0-9._-]{0,63}$', default: unknown, description: Becomes the label alarm_class}
        part: {type: string}
        severity: {enum: [info, warning, critical], default: warning}
        text: {type: string}
        sequence: {type: [integer, string, "null"], minimum: 0, description: Grows with each change; a lower number marks a late retry}
        cluster: {type: string}
    WebhookAlerts:
      type: object
      required: [count, alerts]
      properties:
        count: {type: integer}
        alerts:
          type: array
          items:
            type: object
            required: [id, reported_at, firing]
            properties:
              id: {type: string, description: "SOURCE:KEY"}
              reported_at: {$ref: "#/components/schemas/Time"}
              sequence: {type: [integer, "null"]}
              sequence_nanos: {type: integer}
              firing:
                type: object
                required: [problem, since, is_unknown]
                properties:
                  since: {$ref: "#/components/schemas/Time"}
                  is_unknown: {type: boolean, description: The sender cannot check the part at present}
                  ended_at: {type: "null"}
                  resolved_by: {type: "null"}
                  problem:
                    type: object
                    required: [host, kind, part, severity, text]
                    properties:
                      host: {type: string}
                      address: {type: [string, "null"]}
                      kind: {type: string}
                      part: {type: string}
                      severity: {enum: [info, warning, critical]}
                      text: {type: string}
    Unreadable:
      type: object
      required: [count, newest]
      properties:
        count: {type: integer}
        newest:
          type: array
          items:
            type: object
            properties: {at: {$ref: "#/components/schemas/Time"}, why: {type: string}, size: {type: integer}, beginning: {type: string}}
    Ask:
      description: docs/reference/roles.md says which role each of them needs
      type: object
      required: [ask]
      properties:
        ask: {enum: [drain, schedule, proceed, approve, approve-in-place, abort, done, note, conversation, retire, accept, heal, retry, pause, resume, round, recovery, vendor, cluster]}
        recovery: {enum: [begin, "off", power-off, power-on, approve, retry, failback, stop, done, failed, choose, skip, close, tried, test]}
        backup: {type: string, description: "The volume ID of the chosen backup, or auto"}
        storages: {type: array, items: {type: string}}
        serial: {type: string}
        even_if_online: {type: boolean, description: Allows power-off for a node that is online and has lost a storage}
        stop_guests: {type: array, items: {type: integer}, description: The healthy guests that power-off may stop}
        plan: {type: string, minLength: 12, description: The hash of the recovery plan that is approved}
        guests: {type: array, items: {type: integer}, description: "The guests that failback moves; empty for all"}
        from: {type: string}
        to: {type: string}
        took: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        number: {type: [string, "null"]}
        opened_at: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        promised: {type: [string, "null"]}
        promised_by: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        next: {type: [string, "null"]}
        next_at: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        delivered: {type: boolean}
        do: {enum: [start, reschedule, replan, approve, pause, resume, stop, skip, again, save-schedule, remove-schedule, say, log-work, answer, read, tick, check-serial, new-link], description: "What is asked about a rolling update, about the cluster (stop or start), or in a conversation"}
        power_off: {type: boolean, description: The cluster's stop also switches the nodes off. The reply to a stop may take 40 s}
        within: {$ref: "#/components/schemas/Span", description: "The deadline of the cluster's stop, from 3m to 24h. It implies power_off"}
        without: {type: array, items: {type: string}, description: The nodes that the cluster's start does not wait for. They must be off}
        report: {enum: [more-damage, cannot-finish, wrong-machine, null]}
        photos: {type: array, items: {type: string}}
        then: {enum: [stop, go-on, null]}
        seen: {type: [integer, "null"], description: The newest message that the operator has seen}
        side: {enum: [technician, operator]}
        up_to: {type: integer}
        step: {type: string}
        right: {type: boolean}
        typed: {type: string}
        round: {type: string}
        file: {$ref: "#/components/schemas/RoundFile"}
        schedule: {$ref: "#/components/schemas/ScheduleKeys"}
        name: {type: string, description: The schedule that is removed}
        node: {type: string}
        case: {type: integer}
        reason: {type: string, maxLength: 4000}
        "yes": {type: boolean}
        at: {$ref: "#/components/schemas/Time"}
        lasts: {$ref: "#/components/schemas/Span"}
        shut_down: {type: array, items: {type: integer}, description: The guests that a drain shuts down instead of moving them}
        approved_plan: {type: string, minLength: 64, maxLength: 64, description: "With drain, approves the plan that has this hash. It is ignored if there is a list of customers"}
        no_ticket: {type: boolean, description: "With drain, no work order is sent"}
        leave_containers: {type: boolean, description: "With done, the running containers stay where they are. It needs the right to operate"}
        leave_guests: {type: boolean, description: "With done, the moved guests stay where they are. It needs the right to operate"}
        emergency: {type: boolean}
        hash: {type: string, minLength: 12, description: "The plan to approve. With the start of a round that has no date and no refresh, the whole hash of its preview"}
        note: {type: string, maxLength: 4000}
        hands_off: {type: boolean}
        text: {type: string, maxLength: 4000}
        call: {type: boolean}
        part: {type: string}
        guest: {type: [integer, "null"]}
    Recovery:
      type: object
      properties:
        read_at: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        outages: {type: object, additionalProperties: {type: string}}
        cards: {type: array, items: {$ref: "#/components/schemas/GuestCard"}}
        plan: {anyOf: [{$ref: "#/components/schemas/RecoveryPlan"}, {type: "null"}]}
        trial: {anyOf: [{$ref: "#/components/schemas/TrialPlan"}, {type: "null"}]}
        trials: {type: array, items: {$ref: "#/components/schemas/Trial"}}
        tests: {$ref: "#/components/schemas/RestoreTestSchedule"}
        offline_nodes: {type: array, description: "The nodes that are offline, except spare ones", items: {type: string}}
        lacks_restore_key: {type: boolean, description: "`hand.restore_key` is not configured"}
    GuestCard:
      type: object
      properties:
        guest: {type: integer}
        name: {type: string}
        node: {type: string}
        owner: {type: [string, "null"]}
        colour: {enum: [red, yellow, green]}
        way_back: {$ref: "#/components/schemas/WayBack"}
        back_in: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        promised: {$ref: "#/components/schemas/Span"}
        lost: {type: string}
        data_loss: {$ref: "#/components/schemas/DataLoss"}
        backup: {type: object, required: [backup]}
        last_test: {$ref: "#/components/schemas/Trial"}
        findings: {type: array, items: {$ref: "#/components/schemas/Finding"}}
        disks: {type: array, items: {$ref: "#/components/schemas/Disk"}}
        start_order: {type: [integer, "null"]}
        network: {type: object, additionalProperties: {type: string}}
    DataLoss:
      type: object
      properties:
        now: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}], description: "The age of the backup or replica; 0s for disks that survive, null if unknown"}
        worst: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}], description: "Just before the next backup or replication; null if their interval is unknown"}
        promised: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
    WayBack:
      type: object
      properties:
        way: {enum: [ha, move, replica, restore, none]}
        job: {type: string}
        without: {type: array, items: {type: string}, description: The keys of the disks whose data does not come back.}
        unattached_disks: {type: array, items: {type: string}, description: The keys of the missing disks whose volume is intact}
        backups_of_lost_disks: {type: object, additionalProperties: {type: string}, description: The backup that still holds each such disk.}
        from: {type: string}
        volume: {type: [string, "null"]}
        to: {type: string}
        why: {type: string}
        target: {type: [string, "null"]}
        takes: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        basis: {type: [string, "null"]}
        data: {anyOf: [{enum: [whole, unknown]}, {type: object, properties: {as-of: {$ref: "#/components/schemas/Time"}}}]}
        obstacle: {type: [string, "null"]}
        remedy: {type: string, description: What removes the obstacle. Absent where the usual advice holds.}
        doubts:
          description: What the start needs and pitlane cannot read or predict.
          type: array
          items: {type: object, properties: {reason: {type: string}, remedy: {type: string}}}
        notes: {type: array, items: {type: string}}
    Finding:
      type: object
      properties:
        kind: {type: string}
        text: {type: string}
        remedy: {type: string}
    Disk:
      type: object
      properties:
        key: {type: string}
        volume: {type: string}
        bytes: {type: integer}
        backed_up: {type: boolean}
        replicated: {type: boolean}
    RecoveryPlan:
      type: object
      properties:
        node: {type: string}
        at: {$ref: "#/components/schemas/Time"}
        headline: {type: string}
        since: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        offline: {type: boolean}
        case: {type: [integer, "null"]}
        begun: {type: boolean}
        first: {type: array, items: {$ref: "#/components/schemas/Advice"}}
        witnesses: {type: array, items: {$ref: "#/components/schemas/Witness"}}
        lines: {type: array, items: {$ref: "#/components/schemas/RecoveryLine"}}
        home: {type: array, items: {$ref: "#/components/schemas/Advice"}}
        away: {type: array, items: {type: integer}, description: "Guests that are on other nodes and have not moved back. Left out if there are none"}
        moving_back: {type: array, items: {type: integer}, description: "Those of them that a running failback has yet to move, the one under way first. Left out if there are none"}
        staying:
          description: Those of them that pitlane does not move back. Left out if there are none
          type: array
          items:
            type: object
            required: [guest, name, node, why]
            properties: {guest: {type: integer}, name: {type: string}, node: {type: string}, why: {type: string}}
        unowned: {type: array, items: {type: integer}, description: "Guests that are down and whose owner is unknown, so that nobody is notified. Left out if there are none"}
        approval: {$ref: "#/components/schemas/RecoveryApprovalState"}
        power: {$ref: "#/components/schemas/PowerControl"}
    PowerControl:
      description: Switching the node through its BMC. Present during an outage if the BMC has a power account
      type: object
      properties:
        state: {enum: ["on", "off", null], description: What the BMC has just reported together with the right serial number}
        "off": {$ref: "#/components/schemas/PowerOffer"}
        "on": {$ref: "#/components/schemas/PowerOffer"}
        order: {anyOf: [{$ref: "#/components/schemas/PowerOrder"}, {type: "null"}]}
    PowerOffer:
      type: object
      properties:
        refusal: {type: [string, "null"], description: Why the order would be refused}
        guests: {type: array, items: {type: integer}, description: "The healthy guests that it stops, or the guests that the node will start"}
        even_if_online: {type: boolean, description: "The request needs even_if_online, and these guests as stop_guests"}
    PowerOrder:
      type: object
      properties:
        node: {type: string}
        to: {enum: ["on", "off"]}
        by: {type: string}
        second: {type: string}
        at: {$ref: "#/components/schemas/Time"}
        deadline: {$ref: "#/components/schemas/Time"}
        may_stop: {type: array, items: {type: integer}}
        state: {enum: [needs-second-person, accepted, sent, confirmed, failed]}
        sent_at: {$ref: "#/components/schemas/Time"}
        ended_at: {$ref: "#/components/schemas/Time"}
        why: {type: string}
    RecoveryApprovalState:
      description: Whether pitlane may bring the guests back. Present during an outage if hand.restore_key is set
      type: object
      properties:
        stage: {enum: [awaits-approval, at-work, held-back, needs-operator, null]}
        offer:
          description: What can be approved now
          type: [object, "null"]
          properties:
            hash: {type: string}
            guests: {type: array, items: {type: integer}}
            data_loss: {type: string}
            warnings: {type: array, items: {type: string}, description: Faults of the targets and replicas that cannot be used}
            last_back_at: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
            first_approver: {type: [string, "null"], description: Set if a second person still has to approve}
        why_no_offer: {type: [string, "null"]}
        given:
          type: array
          items:
            type: object
            properties:
              by: {type: string}
              second: {type: [string, "null"]}
              at: {$ref: "#/components/schemas/Time"}
              hash: {type: string}
        held_back: {type: [string, "null"], description: Why no approved guest is begun at the moment}
    GuestExecution:
      description: pitlane's part in the recovery of one guest
      type: object
      required: [stage]
      properties:
        stage: {enum: [needs-person, offered, queued, running, finished, failed]}
        why: {type: string}
        waits_for: {type: string}
        node: {type: string}
        since: {$ref: "#/components/schemas/Time"}
        at: {$ref: "#/components/schemas/Time"}
        step: {type: string}
        steps_done: {type: integer}
        steps: {type: integer}
        percent: {type: [integer, "null"]}
        cause: {type: string}
        lines: {type: array, items: {type: string}, description: The last lines of the job's log}
        has_next_copy: {type: boolean}
        next_copy_at: {$ref: "#/components/schemas/Time"}
        lacks_room: {type: boolean, description: The target had no space or memory. The next plan keeps the backup}
    Witness:
      type: object
      properties:
        witness: {type: string}
        proves: {type: boolean}
        says: {type: string}
    Advice:
      type: object
      properties:
        text: {type: string}
        commands: {type: array, items: {type: string}}
        action:
          type: object
          description: Set if the commands only ask pitlane for this
          required: [kind]
          properties: {kind: {enum: [begin, confirm-power-off, power-off, power-on, approve, stop, failback, close, skip-guest, record-restore-test]}, node: {type: string}, guests: {type: array, items: {type: integer}}}
    RecoveryLine:
      type: object
      properties:
        guest: {type: integer}
        name: {type: string}
        owner: {type: [string, "null"]}
        state: {enum: [waits, ready, left-to-ha, under-way, no-way, done, skipped]}
        way: {type: string}
        takes: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        was_off: {type: boolean, description: "The guest did not run at the failure, and counts neither as down nor as back"}
        back_at: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        lost: {type: string}
        notes: {type: array, items: {type: string}}
        todo: {anyOf: [{$ref: "#/components/schemas/Advice"}, {type: "null"}]}
        way_back: {$ref: "#/components/schemas/WayBack"}
        data_loss: {$ref: "#/components/schemas/Span"}
        promised: {$ref: "#/components/schemas/Span"}
        execution: {$ref: "#/components/schemas/GuestExecution"}
        backups: {type: array, items: {$ref: "#/components/schemas/BackupOption"}}
        given_up_backups: {type: array, items: {type: string}, description: "The backups that were reported as failed"}
        untried_backup: {type: string, description: "The backup that a further report would give up, if nothing shows that it was tried"}
        failed_at: {$ref: "#/components/schemas/Time"}
    BackupOption:
      description: A backup that can be chosen for a guest's recovery
      type: object
      properties:
        volume: {type: string}
        at: {$ref: "#/components/schemas/Time"}
        data_loss: {$ref: "#/components/schemas/Span"}
        verified: {type: boolean}
        planned: {type: boolean}
        warning: {type: [string, "null"]}
    TrialPlan:
      type: object
      properties:
        guest: {type: integer}
        name: {type: string}
        from: {type: string}
        to: {type: string}
        steps: {type: array, items: {$ref: "#/components/schemas/Advice"}}
    Trial:
      type: object
      properties:
        guest: {type: integer}
        from: {type: string}
        to: {type: string}
        bytes: {type: integer}
        took: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        at: {$ref: "#/components/schemas/Time"}
        by: {type: string}
        automatic:
          description: Absent if an operator ran the test and reported it.
          type: object
          properties:
            result: {enum: [answered, boot-not-seen, failed]}
            node: {type: string}
            backup: {type: [string, "null"]}
            boot: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
            reason: {type: [string, "null"]}
    RestoreTestSchedule:
      description: The automatic restore tests. Absent if they are off and no copy is left.
      type: object
      properties:
        enabled: {type: boolean}
        running: {type: array, items: {$ref: "#/components/schemas/RunningRestoreTest"}}
        next:
          type: [object, "null"]
          properties:
            guest: {type: integer}
            name: {type: string}
            not_before: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        waits: {type: [string, "null"], description: Why no test starts at the moment.}
        untestable:
          type: array
          items: {type: object, properties: {guest: {type: integer}, name: {type: string}, reason: {type: string}}}
    RunningRestoreTest:
      description: A test whose copy may exist.
      type: object
      properties:
        guest: {type: integer}
        name: {type: string}
        node: {type: string}
        copy: {type: integer}
        storage: {type: string}
        started_at: {$ref: "#/components/schemas/Time"}
        stage: {enum: [starting, restoring, booting, removing-copy]}
        percent: {type: [integer, "null"]}
        problem: {type: [string, "null"]}
    MonthlyRecoveryReport:
      type: object
      properties:
        period:
          type: object
          properties:
            month: {type: string}
            time_zone: {type: string}
            since: {$ref: "#/components/schemas/Time"}
            until: {$ref: "#/components/schemas/Time"}
        made_at: {$ref: "#/components/schemas/Time"}
        customer: {type: [string, "null"]}
        customer_name: {type: [string, "null"]}
        moves: {$ref: "#/components/schemas/MoveSummary"}
        figures_at: {$ref: "#/components/schemas/Time"}
        guests:
          description: As of figures_at, not of the month
          type: array
          items:
            type: object
            properties:
              guest: {type: integer}
              name: {type: string}
              recovery_time: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
              promised_recovery_time: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
              recovery_outlook: {enum: [as-promised, nothing-promised, late, unknown, no-sure-way]}
              data_loss: {$ref: "#/components/schemas/DataLoss"}
              data_loss_outlook: {enum: [as-promised, nothing-promised, too-much, whole-disk, unknown]}
              last_test: {anyOf: [{$ref: "#/components/schemas/ReportedTest"}, {type: "null"}]}
        tests: {type: array, items: {$ref: "#/components/schemas/ReportedTest"}}
        outages:
          description: Those in which the guest was down at some time in the month
          type: array
          items:
            type: object
            properties:
              guest: {type: integer}
              name: {type: string}
              since: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
              ended_at: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
              down: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
              promised: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
              lost: {type: string}
        notes: {type: array, items: {type: string}}
    ReportedTest:
      type: object
      properties:
        guest: {type: integer}
        name: {type: string}
        at: {$ref: "#/components/schemas/Time"}
        result: {enum: [answered, boot-not-seen, failed]}
        restore_time: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        boot_time: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        automatic: {type: boolean}
    GuestOutcome:
      type: object
      properties:
        down_since: {$ref: "#/components/schemas/Time"}
        guest: {type: integer}
        name: {type: string}
        way: {type: string}
        down: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        forecast: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        promised: {anyOf: [{$ref: "#/components/schemas/Span"}, {type: "null"}]}
        lost: {type: string}
        losses:
          description: Left out where only recent data is lost
          type: object
          properties:
            disks: {type: array, items: {type: object, properties: {key: {type: string}, bytes: {type: integer}}}}
            unattached_disks: {type: array, items: {type: string}, description: The keys of the missing disks whose volume is intact}
            intact_at_home: {type: array, items: {type: string}, description: The keys of the disks that stay behind on a working storage of the node}
            restorable_disks: {type: array, items: {type: string}, description: The keys of the lost disks that a backup still holds}
            changed_disks: {type: array, items: {type: string}, description: The keys of the restored disks that may have been replaced after the backup}
            settings_reverted: {type: boolean}
            is_backup_unconfirmed: {type: boolean, description: A person restored the guest and may have taken an older backup than planned}
        red_since: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
        method: {enum: [ha, shared-disks, replica, backup, at-home], description: Left out if the guest was skipped or recovered manually}
        data: {anyOf: [{enum: [whole, unknown]}, {type: object, properties: {as-of: {$ref: "#/components/schemas/Time"}}}]}
        has_no_owner: {type: boolean}
    ScheduleKeys:
      description: The keys of schedule.example.yaml, which are those of an entry of `updates.schedules` in the configuration
      type: object
      required: [name, when]
    ScheduleMoment:
      type: object
      required: [at, wall]
      properties:
        at: {$ref: "#/components/schemas/Time"}
        wall: {type: string, description: The time in the calendar's zone}
    UpdateSchedule:
      type: object
      required: [name, rule, window, source, plan_ahead, next_dates, last, missed_dates, mistakes, schedule]
      properties:
        name: {type: string}
        rule: {type: string, description: "When it runs, in words"}
        window: {type: [string, "null"], description: The calendar's name}
        source: {enum: [configuration, saved]}
        saved_by: {type: [string, "null"]}
        plan_ahead: {$ref: "#/components/schemas/Span"}
        next_dates:
          type: array
          maxItems: 3
          items:
            type: object
            required: [day, begins, plan_sent]
            properties:
              day: {type: string, format: date}
              begins: {$ref: "#/components/schemas/ScheduleMoment"}
              plan_sent: {$ref: "#/components/schemas/ScheduleMoment"}
              round: {type: [string, "null"], description: The ID of its rolling update}
              blocked_by: {type: [string, "null"], description: Why its rolling update cannot be planned}
        last:
          type: [object, "null"]
          properties:
            day: {type: string, format: date}
            ended_at: {anyOf: [{$ref: "#/components/schemas/Time"}, {type: "null"}]}
            outcome: {enum: [no-window, started, finished, skipped, stopped, refused, missed]}
            text: {type: string}
            round: {type: [string, "null"], description: The ID of its rolling update}
        missed_dates: {type: integer}
        mistakes: {type: array, items: {type: string}}
        notes: {type: array, items: {type: string}, description: What else keeps it from running by itself}
        schedule: {$ref: "#/components/schemas/ScheduleKeys"}
    RoundFile:
      description: The keys of round.example.yaml; `pitlane files` writes its whole schema
      type: object
      required: [round, work]
    Round:
      type: object
      required: [id, file, line, end, needs_a_person, nodes]
      properties:
        id: {type: string}
        file: {$ref: "#/components/schemas/RoundFile"}
        started_at: {$ref: "#/components/schemas/Time"}
        line: {type: string}
        over_by: {type: [string, "null"], format: date-time}
        end: {type: [object, "null"], properties: {at: {$ref: "#/components/schemas/Time"}, how: {enum: [finished, stopped, refused, missed]}}}
        date:
          type: object
          description: Absent if it begins as soon as it is approved
          properties:
            begins: {$ref: "#/components/schemas/Time"}
            begin_by: {$ref: "#/components/schemas/Time"}
            is_reached: {type: boolean, description: "False while it is upcoming, and holds up no other rolling update"}
        refusals: {type: array, items: {type: string}, description: Why the plan of an upcoming rolling update is refused so far}
        schedule: {type: string, description: The schedule that started it}
        later_nodes_empty_for: {type: string, description: "How long a later node soaks before its guests return. Absent if the file names a soak"}
        halted: {type: boolean}
        halts:
          type: array
          description: The halts in force, oldest first
          items: {type: object, required: [why], properties: {why: {type: string}, by: {type: string, description: Who paused it}, at: {$ref: "#/components/schemas/Time"}, node: {type: [string, "null"]}, holds_jobs: {type: boolean}}}
        needs_a_person: {type: boolean}
        waits_for: {type: [string, "null"]}
        remedy: {type: [string, "null"]}
        to_approve: {type: [string, "null"], description: The hash of the plan that waits for an approval}
        timeline:
          type: array
          description: The real times of the finished nodes, and the expected ones of the others if over_by is known
          items: {type: object, required: [node, begins, ends], properties: {node: {type: string}, begins: {$ref: "#/components/schemas/Time"}, ends: {$ref: "#/components/schemas/Time"}}}
        plan:
          type: [object, "null"]
          properties:
            packages: {type: object, additionalProperties: {type: string}}
            removals: {type: array, items: {type: string}}
            check: {type: string, description: The SHA-256 of the operator's own check}
            script: {type: [string, "null"], description: Its SHA-256}
            downtime: {type: object, description: By guest, additionalProperties: {enum: [restart, restart-with-hook, copy, "off"]}}
            versions: {type: array, items: {type: string}}
            installed: {type: object, description: The versions that the packages replace, additionalProperties: {type: string}}
            reboots: {type: boolean}
            containers_to_leave: {type: array, items: {type: integer}, description: "The containers that restart only once with leave_containers, whether or not it is set"}
            in_place: {type: array, items: {type: string}, description: "The nodes that are not drained: they are updated in place, or have nothing to do"}
            needs_person: {type: array, items: {type: string}, description: What no standing approval covers}
            filesystems: {type: object, description: "CephFS filesystems with several metadata servers at work, by name", additionalProperties: {type: object, properties: {max_mds: {type: [integer, "null"]}, allow_standby_replay: {type: [boolean, "null"]}}}}
            timing_changes: {type: integer, description: "Part of the hash; it changes with the date"}
            warnings: {type: array, items: {type: string}}
            refusals: {type: array, items: {type: string}}
        nodes:
          type: array
          items:
            type: object
            properties:
              node: {type: string}
              state: {enum: [waits, draining, working, soaking, returning, stuck, done, skipped, left]}
              text: {type: string}
              case: {type: [integer, "null"]}
              lines: {type: array, items: {type: string}}
        story: {type: array, items: {type: object, properties: {at: {$ref: "#/components/schemas/Time"}, text: {type: string}}}}
    RoundReport:
      type: object
      required: [round, out, packages, guests, refused]
      properties:
        round: {$ref: "#/components/schemas/Round"}
        out: {type: object, description: How long each node was out of service, additionalProperties: {$ref: "#/components/schemas/Span"}}
        packages: {type: object, description: The nodes that got each one, additionalProperties: {type: array, items: {type: string}}}
        guests: {type: array, items: {$ref: "#/components/schemas/GuestImpact"}}
        measured: {$ref: "#/components/schemas/MoveSummary"}
        refused: {type: array, items: {type: string}}
        summary: {type: array, description: The result in a few lines for people, items: {type: object, required: [label, text], properties: {label: {type: string}, text: {type: string}}}}
    News:
      type: object
      required: [now, site, shifts, copy]
      properties:
        now: {$ref: "#/components/schemas/Time"}
        site:
          description: The same as state.json on the status page
          type: object
          properties:
            settings: {type: object, description: "Provider, services and texts"}
            maintenances: {type: array, items: {type: object}}
            posts: {type: array, description: Oldest first, items: {$ref: "#/components/schemas/Post"}}
            withdrawn: {type: array, description: A post without content for each withdrawn one; it corrects its own id. Left out if there are none, items: {$ref: "#/components/schemas/Post"}}
            shift: {type: [array, "null"], description: "When the last shift began, and its lead", items: {type: string}}
            observed:
              type: object
              description: The days on which pitlane could read the cluster, in the page's time zone
              properties:
                since: {type: [string, "null"], format: date-time}
                days: {type: object, additionalProperties: {enum: [no-failure, guests-down]}}
        shifts: {type: array, description: Newest first, items: {$ref: "#/components/schemas/Shift"}}
        withdrawals: {type: array, description: The last ten. Left out if there are none, items: {$ref: "#/components/schemas/Withdrawal"}}
        copy:
          description: Null if no copy is configured
          type: [object, "null"]
          properties: {good_at: {type: [string, "null"], format: date-time}, failing_since: {type: [string, "null"], format: date-time}, error: {type: [string, "null"]}}
    PostDraft:
      description: It needs `say` or `text`; `text` alone opens no incident. docs/how-to/status-page.md explains the fields as options of `pitlane post`
      type: object
      properties:
        incident: {type: string, description: "An id, or `new`"}
        corrects: {type: string}
        say: {enum: [known, found, no-news, watching, resolved, post-mortem]}
        text: {type: string, maxLength: 4000}
        title: {type: string, maxLength: 100}
        impact: {enum: [slow, partial, down]}
        services: {type: array, items: {type: string}}
        eta: {type: string, examples: [2h, "16:30", unknown]}
        next: {type: string, examples: [15m, "14:20"]}
        lead: {type: string, maxLength: 100}
        allow_names: {type: boolean}
    Post:
      type: object
      required: [id, incident, at, order, progress, impact, services, text]
      properties:
        id: {type: string}
        incident: {type: string}
        at: {$ref: "#/components/schemas/Time"}
        order: {$ref: "#/components/schemas/Time"}
        title: {type: [string, "null"]}
        progress: {enum: [investigating, identified, monitoring, resolved, postmortem]}
        impact: {enum: [slow, partial, down]}
        services: {type: array, description: Empty means all, items: {type: string}}
        say: {type: [string, "null"]}
        text: {type: string}
        ends: {type: [string, "null"], format: date-time}
        next: {type: [string, "null"], format: date-time}
        began: {$ref: "#/components/schemas/Time"}
        next_by_pitlane: {type: boolean, description: pitlane itself writes the promised post}
        revised_end: {enum: [on-time, late, unknown], description: Set if the news of this post is a changed end}
        lead: {type: [string, "null"]}
        corrects: {type: [string, "null"]}
        by: {type: string}
    WithdrawalDraft:
      type: object
      required: [id, reason]
      properties:
        id: {type: string, description: Of an incident or of a post}
        reason: {type: string, maxLength: 4000, description: Not published}
    Withdrawal:
      type: object
      required: [id, incident, at, by, reason, posts, in_journal]
      properties:
        id: {type: string, description: Equal to `incident` if the whole incident is withdrawn}
        incident: {type: string}
        at: {$ref: "#/components/schemas/Time"}
        by: {type: [string, "null"], description: Null if it was withdrawn in a static copy}
        reason: {type: string}
        posts: {type: array, description: What was withdrawn, items: {$ref: "#/components/schemas/Post"}}
        in_journal: {type: boolean, description: The leader has written the journal entry}
    ShiftDraft: {type: object, required: [lead], properties: {lead: {type: string, maxLength: 100}, note: {type: string, maxLength: 4000}}}
    Shift:
      type: object
      required: [id, at, lead, note, by]
      properties: {id: {type: string}, at: {$ref: "#/components/schemas/Time"}, lead: {type: string}, note: {type: string}, by: {type: string}}
    Receipt: {type: object, required: [request], properties: {request: {type: string}}}
    Answered:
      type: object
      required: [request, reply]
      properties:
        request: {type: string}
        reply:
          oneOf:
            - {type: "null"}
            - {type: object, required: [reply, case], properties: {reply: {const: accepted}, case: {type: [integer, "null"]}}}
            - {type: object, required: [reply, why], properties: {reply: {const: refused}, why: {type: string}, outdated: {type: boolean}, spans: {type: array, items: {type: object}}}}
