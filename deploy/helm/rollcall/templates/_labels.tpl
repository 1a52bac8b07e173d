{{- define "rollcall.labels" -}}
app.kubernetes.io/name: rollcall
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* The Services and the disruption budget of the nodes must not select the watcher. */}}
{{- define "rollcall.watcherLabels" -}}
app.kubernetes.io/name: rollcall-watcher
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}
