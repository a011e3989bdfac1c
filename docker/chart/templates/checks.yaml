{{- /* What values.schema.json can't check, or can't explain. */}}
{{- if not .Values.image }}
{{- fail "image is missing: build docker/Dockerfile, push it to your registry, and name it with its tag" }}
{{- end }}
{{- if not .Values.nodes }}
{{- fail "nodes is empty: name at least one, such as nodes: {server1: {}}" }}
{{- end }}
{{- if and .Values.history.keep (not .Values.history.archiveClaim) }}
{{- fail "history.keep needs history.archiveClaim: the archives would be lost with their pod" }}
{{- end }}
{{- if and .Values.broker.passwordSecret (not .Values.broker.urls) }}
{{- fail "broker.passwordSecret needs broker.urls: the chart's own Mosquitto takes only the keeper's passwords" }}
{{- end }}
{{- range $id, $node := .Values.nodes }}
{{- if not (dig "database" "secret" $.Values.database.secret $node) }}
{{- fail (printf "database.secret is missing: name the Secret with the URL of the PostgreSQL of %s" $id) }}
{{- end }}
{{- if gt (len (printf "%s-%s" $.Release.Name $id)) 52 }}
{{- fail (printf "%s-%s is longer than the 52 characters of a StatefulSet's name: shorten the release's name or the node's id" $.Release.Name $id) }}
{{- end }}
{{- if has $id (list "broker" "keys" "prometheus") }}
{{- fail (printf "nodes.%s: the chart uses this name itself; choose another id" $id) }}
{{- end }}
{{- range $number := until (int $.Values.processes) }}
{{- if hasKey $.Values.nodes (printf "%s-%d" $id $number) }}
{{- fail (printf "nodes.%s-%d: a process of the node %s has this name; choose another id" $id $number $id) }}
{{- end }}
{{- end }}
{{- end }}
