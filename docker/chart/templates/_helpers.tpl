{{/* The labels that select a component's pods. Takes (list $ COMPONENT NODE); the node may be empty. */}}
{{- define "recarga.selector" -}}
app.kubernetes.io/name: recarga
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ index . 1 }}
{{- with index . 2 }}
recarga/node: {{ quote . }}
{{- end }}
{{- end }}

{{/* What all pods have in common. It has no version, so that an upgrade restarts only what has changed. */}}
{{- define "recarga.pod" -}}
automountServiceAccountToken: false
{{- /* A Service named recarga-broker would set RECARGA_BROKER_PORT to a URL. */}}
enableServiceLinks: false
securityContext:
  {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) .Values.podSecurityContext) | nindent 2 }}
{{- range $name := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $name }}
{{ $name }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "recarga.restricted" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/*
Spreads a component's pods over machines, and over zones if possible. Unlike an anti-affinity, this lets them share a
machine if all others are cordoned or lost, so that a drain finishes. Takes what recarga.selector takes.
*/}}
{{- define "recarga.spread" -}}
topologySpreadConstraints:
{{- range $key, $otherwise := dict "kubernetes.io/hostname" "DoNotSchedule" "topology.kubernetes.io/zone" "ScheduleAnyway" }}
  - topologyKey: {{ $key }}
    maxSkew: 1
    whenUnsatisfiable: {{ $otherwise }}
    nodeTaintsPolicy: Honor
    matchLabelKeys: [pod-template-hash]
    labelSelector:
      matchLabels: {{- include "recarga.selector" $ | nindent 8 }}
{{- end }}
{{- end }}

{{/* Takes what recarga.selector takes. */}}
{{- define "recarga.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ (first .).Release.Name }}-{{ index . 2 }}-{{ index . 1 }}
  labels: {{- include "recarga.selector" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "recarga.selector" . | nindent 6 }}
{{- end }}

{{/* The address of a node's web client. Takes its settings. */}}
{{- define "recarga.webClient" -}}
{{- $node := . }}
{{- if $node.host }}http{{ if $node.tlsSecret }}s{{ end }}://{{ $node.host }}{{ else }}http://localhost:9000{{ end }}/ui/
{{- end }}
