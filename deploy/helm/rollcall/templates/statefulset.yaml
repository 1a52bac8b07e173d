{{- $name := .Release.Name }}
{{- $nodes := printf "%s-nodes" $name }}
{{- $domain := printf "%s.%s.svc" $nodes .Release.Namespace }}
{{- $join := list }}
{{- /* A few addresses are enough. A single node must not wait for others. */}}
{{- if gt (int .Values.replicas) 1 }}
{{- range until (min 3 .Values.replicas | int) }}
{{- $join = append $join (printf "/dns/%s-%d.%s/tcp/9001/ws" $name . $domain) }}
{{- end }}
{{- end }}
{{- $settings := dict }}
{{- include "rollcall.settings" (dict "settings" .Values.settings "prefix" "" "found" $settings) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "rollcall.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $nodes }}
  # New nodes are ready after a sync with another one, so they must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "rollcall.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "rollcall.labels" . | nindent 8 }}
    spec:
      # A node needs the token of its pod only to fetch the keys of Kubernetes as an issuer.
      automountServiceAccountToken: {{ get $settings "access.issuers" | contains "/run/secrets/kubernetes.io/serviceaccount/" }}
      {{- if not (kindIs "invalid" .Values.terminationGracePeriodSeconds) }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | toJson | trimAll "\"" }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise, each start makes the private key of the node readable by the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "rollcall.labels" . | nindent 14 }}
      {{- if .Values.keylessNodes }}
      initContainers:
        - name: setup
          image: {{ .Values.image | quote }}
          args: [cluster, init, /data, --data, /cluster]
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: cluster-key
              mountPath: /cluster
              readOnly: true
      {{- end }}
      containers:
        - name: node
          image: {{ .Values.image | quote }}
          args:
            - node
            - start
            {{- range $key, $value := $settings }}
            - {{ printf "--set=%s=%s" $key $value | quote }}
            {{- end }}
          {{- with .Values.settingsSecret }}
          envFrom:
            - secretRef:
                name: {{ . }}
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ROLLCALL_NODE_ADDRESS
              value: $(POD_NAME).{{ $domain }}
            # A node takes :: for all interfaces, whether its pod has IPv4, IPv6 or both.
            - name: ROLLCALL_HTTP_LISTEN
              value: "[::]:8080"
            - name: ROLLCALL_MESH_LISTEN
              value: /ip6/::/tcp/9001/ws
            - name: ROLLCALL_MESH_JOIN
              value: {{ join "," $join | quote }}
            # Also without the key: this folder is read-only, so a node cannot create a cluster of its own.
            - name: ROLLCALL_MESH_CLUSTER_KEY_FILE
              value: /cluster/cluster.key
            {{- if .Values.settingsFileSecret }}
            # Replaces the file of the image, so the second variable repeats its setting.
            - name: ROLLCALL_CONFIG
              value: /settings/node.toml
            - name: ROLLCALL_NODE_DATA_DIR
              value: /data
            {{- end }}
            {{- with .Values.metricsPort }}
            - name: ROLLCALL_METRICS_LISTEN
              value: "[::]:{{ . }}"
            {{- end }}
            {{- with .Values.relayPort }}
            - name: ROLLCALL_RELAY_LISTEN
              value: "[::]:{{ . }}"
            - name: ROLLCALL_RELAY_PUBLIC_URL
              value: http://{{ $name }}.{{ $.Release.Namespace }}.svc:{{ . }}
            {{- end }}
            {{- with .Values.nodeOptions }}
            - name: NODE_OPTIONS
              value: {{ join " " . | quote }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8080
            - name: mesh
              containerPort: 9001
            {{- with .Values.metricsPort }}
            - name: metrics
              containerPort: {{ . }}
            {{- end }}
            {{- with .Values.relayPort }}
            - name: relay
              containerPort: {{ . }}
            {{- end }}
          # A node loads its store before it answers.
          startupProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /health
              port: http
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            periodSeconds: 2
            failureThreshold: 2
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            {{- if not .Values.keylessNodes }}
            - name: cluster-key
              mountPath: /cluster
              readOnly: true
            {{- end }}
            {{- if .Values.settingsFileSecret }}
            # Kubernetes would not update a file that is mounted with subPath.
            - name: settings
              mountPath: /settings
              readOnly: true
            {{- end }}
      volumes:
        - name: cluster-key
          secret:
            secretName: {{ .Values.clusterKeySecret }}
            defaultMode: 0440
            {{- if .Values.keylessNodes }}
            optional: true
            {{- end }}
        {{- with .Values.settingsFileSecret }}
        - name: settings
          secret:
            secretName: {{ . }}
            defaultMode: 0440
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: {{ .Values.storage }}
