{{- /* The address of each node: HAProxy, which sends everything to the process whose /readyz answers 200. */}}
{{- range $id, $node := .Values.nodes }}
{{- $name := printf "%s-%s" $.Release.Name $id }}
{{- $these := list $ "proxy" $id }}
{{- $config := printf "%s\nbackend node\n" ($.Files.Get "files/haproxy.cfg") }}
{{- range $number := until (int $.Values.processes) }}
{{- $config = printf "%s  server process%d %s-%d:9000\n" $config $number $name $number }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-proxy
  labels: {{- include "recarga.selector" $these | nindent 4 }}
data:
  haproxy.cfg: | {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-proxy
  labels: {{- include "recarga.selector" $these | nindent 4 }}
spec:
  replicas: {{ $.Values.proxy.replicas }}
  strategy:
    rollingUpdate: {maxSurge: 100%, maxUnavailable: 0}
  selector:
    matchLabels: {{- include "recarga.selector" $these | nindent 6 }}
  template:
    metadata:
      labels: {{- include "recarga.selector" $these | nindent 8 }}
      annotations:
        checksum/config: {{ sha256sum $config | quote }}
    spec:
      {{- include "recarga.pod" $ | nindent 6 }}
      {{- include "recarga.spread" $these | nindent 6 }}
      containers:
        - name: haproxy
          image: {{ quote $.Values.proxy.image }}
          command:
            - sh
            - -c
            - if test -e /proc/net/if_inet6; then export RECARGA_IPV6=1; fi; exec haproxy -W -db -f /config/haproxy.cfg
          ports:
            - {name: http, containerPort: 9000}
          {{- /* Until its first checks, HAProxy takes the standbys for ready. */}}
          readinessProbe:
            tcpSocket: {port: http}
            initialDelaySeconds: 2
            periodSeconds: 2
          livenessProbe:
            tcpSocket: {port: http}
          {{- /* New connections arrive until every machine knows that the pod is going. */}}
          lifecycle:
            preStop: {sleep: {seconds: 5}}
          resources: {{ toJson $.Values.proxy.resources }}
          {{- include "recarga.restricted" . | nindent 10 }}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
      volumes:
        - {name: config, configMap: {name: {{ $name }}-proxy}}
---
{{ include "recarga.budget" $these }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "recarga.selector" $these | nindent 4 }}
spec:
  selector: {{- include "recarga.selector" $these | nindent 4 }}
  ports:
    - {name: http, port: 9000, targetPort: http}
{{- with $node.host }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "recarga.selector" $these | nindent 4 }}
  annotations: {{ toJson $.Values.ingress.annotations }}
spec:
  {{- with $.Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if $node.tlsSecret }}
  tls:
    - {hosts: [{{ quote . }}], secretName: {{ quote $node.tlsSecret }}}
  {{- end }}
  rules:
    - host: {{ quote . }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $name }}, port: {name: http}}
{{- end }}
{{- end }}
