# One instance, never two: a pod's successor has the same name, so it cannot exist before the pod is gone. The state directory is locked, too.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "pitlane.fullname" . }}
  labels:
    {{- include "pitlane.labels" . | nindent 4 }}
spec:
  replicas: 1
  # With OrderedReady, Kubernetes never replaces a pod that is not ready, so a wrong value could not be corrected.
  podManagementPolicy: Parallel
  serviceName: {{ include "pitlane.fullname" . }}
  # The volume records the changes that pitlane has to undo, so it outlives the release.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "pitlane.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "pitlane.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include (print $.Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "pitlane.fullname" . }}
      automountServiceAccountToken: false
      # Variables of services are called PITLANE_…, too, and would be read as options.
      enableServiceLinks: false
      # The running turn is finished first; it has 20 s.
      terminationGracePeriodSeconds: 30
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: {{ .Values.runAsUser }}
        runAsGroup: {{ .Values.runAsGroup }}
        fsGroup: {{ .Values.runAsGroup }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: pitlane
          image: {{ include "pitlane.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: ["pitlane"]
          args: ["run", "--config", "/etc/pitlane/pitlane.yaml"]
          env:
            - name: PITLANE_LOG
              value: {{ .Values.log.level | quote }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: https
              containerPort: 9690
              protocol: TCP
            {{- if .Values.config.public }}
            - name: public
              containerPort: 9691
              protocol: TCP
            {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # A start may read a large store first.
          startupProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 60
          # This probe ignores the cluster: a restart does not help when the cluster is out of reach.
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/pitlane}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/pitlane/pitlane.yaml, subPath: pitlane.yaml, readOnly: true}
            - {name: secrets, mountPath: /etc/pitlane/secrets, readOnly: true}
            - {name: tls, mountPath: /etc/pitlane/tls, readOnly: true}
            {{- if .Values.policies }}
            - {name: policies, mountPath: /etc/pitlane/policies, readOnly: true}
            {{- end }}
            {{- if .Values.files }}
            - {name: files, mountPath: /etc/pitlane/files, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "pitlane.fullname" . }}
        - name: secrets
          secret:
            secretName: {{ .Values.secrets.existingSecret }}
            defaultMode: 0440
        - name: tls
          secret:
            secretName: {{ .Values.tls.existingSecret }}
            defaultMode: 0440
        {{- if .Values.policies }}
        - name: policies
          configMap:
            name: {{ include "pitlane.fullname" . }}-policies
        {{- end }}
        {{- if .Values.files }}
        - name: files
          configMap:
            name: {{ include "pitlane.fullname" . }}-files
        {{- end }}
        - name: tmp
          emptyDir:
            medium: Memory
            sizeLimit: 16Mi
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: state
        {{- with .Values.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          {{- toYaml .Values.persistence.accessModes | nindent 10 }}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
