{{- if .Values.config.public }}
# A service of its own, so that the status page can be public while the console is not.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "pitlane.fullname" . }}-public
  labels:
    {{- include "pitlane.labels" . | nindent 4 }}
spec:
  type: {{ .Values.publicService.type }}
  # The page is needed most while pitlane cannot see its cluster.
  publishNotReadyAddresses: true
  selector:
    {{- include "pitlane.selector" . | nindent 4 }}
  ports:
    - name: public
      port: {{ .Values.publicService.port }}
      targetPort: public
      protocol: TCP
{{- end }}
