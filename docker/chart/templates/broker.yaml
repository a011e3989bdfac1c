{{- /*
Mosquitto, and beside it the keeper, which writes its access list. One pod without a disruption budget: nodes serve
without it, and publish everything again when it is back. With broker.urls, the pod has only the keeper.
*/}}
{{- $name := printf "%s-broker" .Release.Name }}
{{- $these := list $ "broker" "" }}
{{- $ids := keys .Values.nodes | sortAlpha }}
{{- $config := (.Files.Glob "files/mosquitto/*").AsConfig }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "recarga.selector" $these | nindent 4 }}
data: {{- $config | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "recarga.selector" $these | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "recarga.selector" $these | nindent 6 }}
  template:
    metadata:
      labels: {{- include "recarga.selector" $these | nindent 8 }}
      annotations:
        checksum/config: {{ sha256sum $config | quote }}
        kubectl.kubernetes.io/default-container: keeper
    spec:
      {{- include "recarga.pod" . | nindent 6 }}
      serviceAccountName: {{ .Release.Name }}-keeper
      containers:
        - name: keeper
          image: {{ quote .Values.image }}
          args:
            - access
            - /access
            - --service-account=/run/kubernetes
            - --secret=/keys={{ .Release.Name }}-keys
            {{- range $ids }}
            - --node={{ . }}=http://{{ $.Release.Name }}-{{ . }}:9000
            - --secret=/access/{{ . }}={{ $.Release.Name }}-{{ . }}-access
            {{- end }}
            - --token=prometheus=reader
            - --secret=/access/prometheus={{ .Release.Name }}-prometheus-access
          env:
            - {name: RECARGA_AUTH_KEYS, value: /keys/keys.json}
            - {name: RECARGA_CLUSTER, value: {{ .Values.env.RECARGA_CLUSTER | default "recarga" | quote }}}
            {{- /* for `recarga invite` */}}
            - {name: RECARGA_INVITE_AT, value: {{ first $ids | quote }}}
            - {name: RECARGA_INVITE_URL, value: {{ include "recarga.webClient" (get .Values.nodes (first $ids | default "") | default dict) | quote }}}
          resources: {{ toJson .Values.keeper.resources }}
          {{- include "recarga.restricted" . | nindent 10 }}
          volumeMounts:
            - {name: keys, mountPath: /keys}
            - {name: access, mountPath: /access}
            - {name: broker-access, mountPath: /access/broker}
            - {name: account, mountPath: /run/kubernetes, readOnly: true}
            - {name: keeper-tmp, mountPath: /tmp}
        {{- if not .Values.broker.urls }}
        - name: mosquitto
          image: {{ quote .Values.broker.image }}
          command: [sh, /mosquitto/config/run]
          ports:
            - {name: nodes, containerPort: 1883}
            - {name: feed, containerPort: 1884}
            - {name: websocket, containerPort: 9001}
          startupProbe:
            tcpSocket: {port: nodes}
            periodSeconds: 1
            failureThreshold: 300
          {{- /* Nodes connect only after the keeper has listed their points, or Mosquitto would drop what they publish. */}}
          readinessProbe:
            tcpSocket: {port: nodes}
            periodSeconds: 2
            successThreshold: 2
          livenessProbe:
            exec:
              command: [mosquitto_sub, -L, "mqtt://127.0.0.1:1883/$SYS/broker/uptime", -C, "1", -W, "3"]
            timeoutSeconds: 5
          resources: {{ toJson .Values.broker.resources }}
          {{- include "recarga.restricted" . | nindent 10 }}
          volumeMounts:
            - {name: config, mountPath: /mosquitto/config, readOnly: true}
            - {name: broker-access, mountPath: /access, readOnly: true}
            - {name: broker-tmp, mountPath: /tmp}
        {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ $name }}}}
        - {name: keys, emptyDir: {medium: Memory}}
        - {name: access, emptyDir: {medium: Memory}}
        - {name: broker-access, emptyDir: {}}
        - {name: keeper-tmp, emptyDir: {}}
        - {name: broker-tmp, emptyDir: {}}
        {{- /* Mounted in the keeper only: with this token, Mosquitto could read the keys. */}}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
{{- if not .Values.broker.urls }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "recarga.selector" $these | nindent 4 }}
spec:
  selector: {{- include "recarga.selector" $these | nindent 4 }}
  ports:
    - {name: nodes, port: 1883, targetPort: nodes}
    - {name: feed, port: 1884, targetPort: feed}
    - {name: websocket, port: 9001, targetPort: websocket}
{{- end }}
