{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "pitlane.fullname" . }}
  labels:
    {{- include "pitlane.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "pitlane.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if .Values.networkPolicy.egress }}, Egress{{ end }}]
  ingress:
    {{- if .Values.config.public }}
    - ports:
        - {port: public, protocol: TCP}
    {{- end }}
    - ports:
        - {port: https, protocol: TCP}
      {{- with .Values.networkPolicy.from }}
      from:
        {{- toYaml . | nindent 8 }}
        {{- $monitoring := dict "prometheus" $.Values.config.prometheus "alertmanager" $.Values.config.alertmanager }}
        {{- range include "pitlane.hosts" $monitoring | fromJsonArray }}
        {{- if .namespace }}
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ .namespace }}}}}
        {{- end }}
        {{- end }}
        {{- if and $.Values.ingress.enabled $.Values.ingress.controllerNamespace }}
        - {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ $.Values.ingress.controllerNamespace }}}}}
        {{- end }}
      {{- end }}
  {{- with .Values.networkPolicy.egress }}
  egress:
    {{- toYaml . | nindent 4 }}
    {{- include "pitlane.egress" (omit $.Values.config "public" "http") | nindent 4 }}
  {{- end }}
{{- end }}
