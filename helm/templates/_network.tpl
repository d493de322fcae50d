{{- /* Every host in the addresses below a section of pitlane.yaml: [{host, port, namespace}]. The namespace is that of a service in this
Kubernetes: a policy sees the port of its pods, which need not be the port in the address. */ -}}
{{- define "pitlane.hosts" -}}
{{- $ports := dict "http" "80" "https" "443" "postgres" "5432" "postgresql" "5432" -}}
{{- $hosts := list -}}
{{- range regexFindAll "(https?|postgres(ql)?)://[^/?#\"\\\\]+" (toJson .) -1 -}}
{{- $scheme := regexFind "^[a-z]+" . -}}
{{- range regexReplaceAll "^.*(//|@)" . "" | splitList "," -}}
{{- $host := regexReplaceAll ":[0-9]*$" . "" | trimAll "[]" -}}
{{- $port := regexFind ":[0-9]+$" . | trimPrefix ":" | default (get $ports $scheme) -}}
{{- $namespace := regexReplaceAll "^[^.]+\\.([^.]+)\\.svc(\\..*)?$" $host "${1}" -}}
{{- $hosts = append $hosts (dict "host" $host "port" $port "namespace" (ternary "" $namespace (eq $namespace $host))) -}}
{{- end -}}
{{- end -}}
{{- toJson (uniq $hosts) -}}
{{- end }}

{{- /* A rule for one host and port. A policy knows no names, so a name means every address. */ -}}
{{- define "pitlane.rule" -}}
- ports: [{port: {{ .port }}, protocol: {{ .protocol | default "TCP" }}}]
{{- if regexMatch "^[0-9]+(\\.[0-9]+){3}$" .host }}
  to: [{ipBlock: {cidr: {{ .host }}/32}}]
{{- else if contains ":" .host }}
  to: [{ipBlock: {cidr: "{{ .host }}/128"}}]
{{- end }}
{{- end }}

{{- /* What pitlane.yaml names. */ -}}
{{- define "pitlane.egress" -}}
# DNS; its pods listen at 5353 in OpenShift.
- ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
{{- range include "pitlane.hosts" . | fromJsonArray }}
{{- if .namespace }}
- to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ .namespace }}}}}]
{{- else }}
{{ include "pitlane.rule" . }}
{{- end }}
{{- end }}
{{- range dig "hand" "members" list . }}
{{ include "pitlane.rule" (dict "host" .address "port" (.port | default 22)) }}
{{- end }}
{{- range dig "backup_servers" list . }}
{{- if not .url }}
{{ include "pitlane.rule" (dict "host" (trimAll "[]" .server) "port" (.port | default 8007)) }}
{{- end }}
{{- end }}
{{- if dig "ceph" "client" false . }}
# Ceph's monitors and managers.
- ports: [{port: 3300, protocol: TCP}, {port: 6789, protocol: TCP}, {port: 6800, endPort: 7568, protocol: TCP}]
{{- end }}
{{- range $name, $machine := dig "bmc" "nodes" dict . }}
{{- with $machine.ipmi }}
{{ include "pitlane.rule" (dict "host" . "port" 623 "protocol" "UDP") }}
{{- end }}
{{- end }}
{{- range append (values (dig "notify" "channels" dict .)) (dig "tickets" dict .) }}
{{- with .smtp }}
{{- $port := get (dict "tls" 465 "none" 25 "unencrypted" 25) (.tls | default "starttls") | default 587 }}
{{ include "pitlane.rule" (dict "host" .host "port" (.port | default $port)) }}
{{- end }}
{{- end }}
{{- end }}
