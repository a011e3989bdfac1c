{{- /*
The keeper creates and fills the Secrets; they are no objects of the release. So no upgrade, --force-replace, rollback or
uninstall changes a key, and Helm's records of the release contain none.
*/}}
{{- $these := list $ "keeper" "" }}
{{- $secrets := list (printf "%s-keys" .Release.Name) }}
{{- range $reader := append (keys .Values.nodes | sortAlpha) "prometheus" }}
{{- $secrets = append $secrets (printf "%s-%s-access" $.Release.Name $reader) }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-keeper
  labels: {{- include "recarga.selector" $these | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}-keeper
  labels: {{- include "recarga.selector" $these | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson $secrets }}
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}-keeper
  labels: {{- include "recarga.selector" $these | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}-keeper}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-keeper, namespace: {{ quote .Release.Namespace }}}
