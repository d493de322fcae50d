# Mattermost, by an incoming webhook:
#   webhook: https://mattermost.example.org/hooks/…
service: Mattermost
taken: [{at: "", is: ok}]
why: [/message]
# Nothing in a code block is Markdown or mentions anybody; without backticks it cannot end early.
body: |
  {"text": {{ "```text\n" ~ (title ~ "\n\n" ~ body)|replace("`", "'")|cut(16000) ~ "\n```"
              ~ ("\n[Open in pitlane](" ~ link ~ ")" if link else "") }}}
