{{- /*
The processes of each node. A pod is ready when it serves or could take over (/availablez), so a rollout stops at a standby
that couldn't. Readiness doesn't route requests: the proxy (proxy.yaml) asks each pod's /readyz, ready or not. The other
probes don't depend on the database, so that no pod is restarted while it is away.
*/}}
{{- range $id, $node := .Values.nodes }}
{{- $name := printf "%s-%s" $.Release.Name $id }}
{{- $these := list $ "process" $id }}
{{- $peers := list }}
{{- range $peer := without (keys $.Values.nodes | sortAlpha) $id }}
{{- $peers = append $peers (printf "%s=http://%s-%s:9000" $peer $.Release.Name $peer) }}
{{- end }}
{{- $env := dict
  "RECARGA_ID" $id
  "RECARGA_HOST" "::"
  "RECARGA_STANDBY" "1"
  "RECARGA_URL" (printf "http://%s:9000" $name)
  "RECARGA_PEERS" (join " " $peers)
  "RECARGA_BROKER" (printf "mqtt://%s@%s-broker:1883" $id $.Release.Name)
  "RECARGA_BROKER_PASSWORD_FILE" "/run/recarga/password"
  "RECARGA_AUTH_KEYS" "/run/recarga/keys.json"
  "RECARGA_TRUSTED_PROXIES" (join " " $.Values.trustedProxies)
  "RECARGA_KEEP_HISTORY" $.Values.history.keep
  "RECARGA_LOG_LEVEL" "info"
  "RECARGA_LOG_FORMAT" "json" }}
{{- with $.Values.broker.urls }}{{ $_ := set $env "RECARGA_BROKER" (join " " . | replace "{id}" $id) }}{{ end }}
{{- if $.Values.broker.passwordSecret }}{{ $_ := set $env "RECARGA_BROKER_PASSWORD_FILE" "/run/broker/password" }}{{ end }}
{{- if $node.points }}{{ $_ := set $env "RECARGA_POINTS" "/points/points.yaml" }}{{ end }}
{{- if $.Values.history.archiveClaim }}{{ $_ := set $env "RECARGA_ARCHIVE" (printf "/archive/%s" $id) }}{{ end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "recarga.selector" $these | nindent 4 }}
spec:
  replicas: {{ $.Values.processes }}
  {{- /* Updates still go one by one. With OrderedReady, a rollback would not replace a pod that fails to start. */}}
  podManagementPolicy: Parallel
  {{- /* A new standby must be reachable through its Service before the next process stops. */}}
  minReadySeconds: 3
  serviceName: {{ $name }}
  selector:
    matchLabels: {{- include "recarga.selector" $these | nindent 6 }}
  {{- if $.Values.witness.size }}
  volumeClaimTemplates:
    - metadata: {name: witness}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote $.Values.witness.size }}}}
        {{- with $.Values.witness.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- end }}
  template:
    metadata:
      labels: {{- include "recarga.selector" $these | nindent 8 }}
      annotations:
        checksum/points: {{ $node.points | default "" | sha256sum | quote }}
    spec:
      {{- include "recarga.pod" $ | nindent 6 }}
      {{- include "recarga.spread" $these | nindent 6 }}
      terminationGracePeriodSeconds: 30
      containers:
        - name: node
          image: {{ quote $.Values.image }}
          args: [node]
          env:
            - name: RECARGA_DATABASE_URL
              valueFrom:
                secretKeyRef:
                  name: {{ dig "database" "secret" $.Values.database.secret $node | quote }}
                  key: {{ dig "database" "key" $.Values.database.key $node | quote }}
            {{- range $variable, $value := mergeOverwrite $env $.Values.env ($node.env | default dict) }}
            {{- if $value }}
            - {name: {{ quote $variable }}, value: {{ quote $value }}}
            {{- end }}
            {{- end }}
          {{- with $.Values.envFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          ports:
            - {name: http, containerPort: 9000}
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 600
          readinessProbe:
            httpGet: {path: /availablez, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
          {{- /* It needn't be quick: a standby takes over from a frozen process by itself. */}}
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson $.Values.resources }}
          {{- include "recarga.restricted" . | nindent 10 }}
          volumeMounts:
            - {name: access, mountPath: /run/recarga, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: witness, mountPath: /data}
            {{- if $.Values.broker.passwordSecret }}
            - {name: broker-password, mountPath: /run/broker, readOnly: true}
            {{- end }}
            {{- if $node.points }}
            - {name: points, mountPath: /points, readOnly: true}
            {{- end }}
            {{- if $.Values.history.archiveClaim }}
            - {name: archive, mountPath: /archive}
            {{- end }}
            {{- range $.Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        {{- /* With items, the pod waits until the keeper has filled the Secret. */}}
        - name: access
          secret:
            secretName: {{ $name }}-access
            defaultMode: 0440
            items: [{key: keys.json, path: keys.json}, {key: password, path: password}]
        - {name: tmp, emptyDir: {}}
        {{- if not $.Values.witness.size }}
        - {name: witness, emptyDir: {}}
        {{- end }}
        {{- with $.Values.broker.passwordSecret }}
        - name: broker-password
          secret: {secretName: {{ quote . }}, defaultMode: 0440, items: [{key: {{ quote $id }}, path: password}]}
        {{- end }}
        {{- if $node.points }}
        - {name: points, configMap: {name: {{ $name }}-points}}
        {{- end }}
        {{- with $.Values.history.archiveClaim }}
        - {name: archive, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
        {{- range $.Values.volumes }}
        - {{ toJson . }}
        {{- end }}
---
{{ include "recarga.budget" $these }}
{{- /* A fixed address for each process. A headless Service's addresses may be cached for 30 s after a pod has moved. */}}
{{- range $number := until (int $.Values.processes) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $number }}
  labels: {{- include "recarga.selector" $these | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $number }}
  ports:
    - {name: http, port: 9000, targetPort: http}
{{- end }}
{{- with $node.points }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-points
  labels: {{- include "recarga.selector" $these | nindent 4 }}
data:
  points.yaml: {{ toJson . }}
{{- end }}
{{- end }}
