{{- if (.Values.watcher).enabled }}
{{- $name := printf "%s-watcher" .Release.Name }}
{{- if and (or .Values.watcher.teams .Values.watcher.callableIn) (not .Values.watcher.secret) }}
{{- fail "watcher.teams and watcher.callableIn need watcher.secret, a Secret whose ROLLCALL_TOKEN has the tokens of the teams" }}
{{- end }}
{{- if and .Values.watcher.loginsIn (not .Values.watcher.callableIn) }}
{{- fail "watcher.loginsIn needs watcher.callableIn" }}
{{- end }}
{{- $registries := list }}
{{- /* Its heartbeats must reach the node that has just taken its records, which the Service of the API does not promise. */}}
{{- range until (min 3 .Values.replicas | int) }}
{{- $registries = append $registries (printf "http://%s-%d.%s-nodes:8080" $.Release.Name . $.Release.Name) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "rollcall.watcherLabels" . | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ $name }}
  selector:
    matchLabels: {{- include "rollcall.watcherLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "rollcall.watcherLabels" . | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      # A Service named rollcall or check would set variables that the watcher reads.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise, each start makes the key readable by the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: watcher
          image: {{ .Values.image | quote }}
          args:
            - run
            - --kubernetes{{ with .Values.watcher.namespace }}={{ . }}{{ end }}
            - --key=/data/key.json
            {{- range $team, $namespaces := .Values.watcher.teams }}
            {{- with $namespaces }}
            - {{ printf "--team=%s=%s" $team (join "," .) | quote }}
            {{- end }}
            {{- end }}
            {{- with .Values.watcher.callableIn }}
            - {{ printf "--callable-in=%s" (join "," .) | quote }}
            {{- end }}
            {{- with .Values.watcher.loginsIn }}
            - {{ printf "--logins-in=%s" (join "," .) | quote }}
            {{- end }}
          {{- with .Values.watcher.secret }}
          envFrom:
            - secretRef:
                name: {{ . }}
          {{- end }}
          env:
            - name: ROLLCALL_REGISTRY_URL
              value: {{ join "," $registries | quote }}
          resources: {{- toYaml .Values.watcher.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: {{ .Values.watcher.storage }}
{{- end }}
