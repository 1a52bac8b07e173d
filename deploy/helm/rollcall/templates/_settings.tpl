{{- /* Collects nested and dotted settings in .found, as texts by section.key. A null leaves the default. */}}
{{- define "rollcall.settings" }}
{{- range $name, $value := .settings }}
{{- $key := print $.prefix $name }}
{{- if kindIs "map" $value }}
{{- include "rollcall.settings" (dict "settings" $value "prefix" (print $key ".") "found" $.found) }}
{{- else if not (kindIs "invalid" $value) }}
{{- if hasKey $.found $key }}
{{- fail (printf "the setting %s is given twice, nested and with dots; use one form" $key) }}
{{- else if and (kindIs "slice" $value) $value (kindIs "map" (first $value)) }}
{{- $_ := set $.found $key (toJson $value) }}
{{- else if kindIs "slice" $value }}
{{- $_ := set $.found $key (join "," $value) }}
{{- else }}
{{- /* Helm prints large numbers as 1e+06, unlike JSON. */}}
{{- $_ := set $.found $key (kindIs "string" $value | ternary $value (toJson $value)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
