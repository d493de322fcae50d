{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "pitlane.fullname" . }}
  labels:
    {{- include "pitlane.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "pitlane.selector" . | nindent 6 }}
  endpoints:
    - port: https
      scheme: https
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      authorization:
        type: Bearer
        credentials:
          name: {{ .Values.serviceMonitor.bearerTokenSecret.name }}
          key: {{ .Values.serviceMonitor.bearerTokenSecret.key }}
      tlsConfig:
        {{- if .Values.serviceMonitor.insecureSkipVerify }}
        insecureSkipVerify: true
        {{- else }}
        ca:
          secret:
            name: {{ .Values.tls.existingSecret }}
            key: ca.crt
        serverName: {{ default (include "pitlane.serviceHost" .) .Values.serviceMonitor.serverName }}
        {{- end }}
{{- end }}
