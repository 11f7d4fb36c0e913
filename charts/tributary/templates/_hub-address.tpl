{{/* The hub address for edge nodes. Validated here rather than in the schema, whose error would only quote the
pattern. A derived address is cached in .Values, so that the nodes are listed only once. */}}
{{- define "tributary.hubAddress" -}}
{{- $right := "host:port at which edge nodes reach the Service tributary-hub, for example --set hub.address=203.0.113.10:30843" -}}
{{- if not .Values.hub.address -}}
{{- $derived := include "tributary.deriveHubAddress" . | fromYaml -}}
{{- if and (not $derived.address) .nodes (include "tributary.lacksNodeFor" (list . "operator")) -}}
{{- fail (printf "hub.address has no default, and no node can run the operator. %s" (include "tributary.cloudNodeAdvice" .)) -}}
{{- end -}}
{{- $_ := set .Values.hub "address" (required (printf "hub.address is required: %s. It has no default, because %s" $right $derived.obstacle) $derived.address) -}}
{{- end -}}
{{- $address := .Values.hub.address -}}
{{- if not (regexMatch "^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?):[1-9][0-9]{0,4}$" $address) -}}
{{- fail (printf "hub.address is %q: it must be the %s" $address $right) -}}
{{- end -}}
{{- $address -}}
{{- end -}}

{{/* YAML with either `address` or `obstacle`. An installation keeps its address whatever happens to the nodes, because
running pods and offline nodes know no other. Without the Service, the installation has failed, perhaps on its port. */}}
{{- define "tributary.deriveHubAddress" -}}
{{- $service := .Values.hub.service -}}
{{- $operator := lookup "apps/v1" "Deployment" .Release.Namespace "tributary-operator" -}}
{{- $installed := lookup "v1" "Service" .Release.Namespace "tributary-hub" -}}
{{- $ports := dig "spec" "ports" list $installed -}}
{{- if ne $service.type "NodePort" -}}
obstacle: hub.service.type is not NodePort
{{- else if and $ports (ne (int (first $ports).nodePort) (int $service.nodePort)) -}}
obstacle: the port of the Service changes
{{- else if and $operator $installed -}}
obstacle: the installed operator has none
{{- range $operator.spec.template.spec.containers }}{{ range .env }}{{ if eq .name "TRIBUTARY_HUB_ADDRESS" }}
address: {{ .value | quote }}
{{- end }}{{ end }}{{ end }}
{{- else -}}
{{- include "tributary.cloudNodeAddress" . -}}
{{- end -}}
{{- end -}}

{{/* An external address comes first, because K3s agents also reach their server there if it has one. A single node
reaches itself at its internal address, while a firewall may block the way through its external one. */}}
{{- define "tributary.cloudNodeAddress" -}}
{{- include "tributary.listNodes" . -}}
{{- $nodes := .nodes -}}
{{- $types := list "ExternalIP" "InternalIP" -}}
{{- $cloud := list -}}
{{- range $nodes -}}
{{- if not (hasKey (.metadata.labels | default dict) "node-role.kubernetes.io/edge") }}{{ $cloud = append $cloud . }}{{ end -}}
{{- end -}}
{{- if and (not $cloud) (eq (len $nodes) 1) (not (include "tributary.lacksNodeFor" (list . "hub"))) -}}
{{- $cloud = $nodes -}}
{{- $types = reverse $types -}}
{{- end -}}
{{- if not $nodes -}}
obstacle: Helm sees no nodes, as in helm template
{{- else if ne (len $cloud) 1 -}}
obstacle: {{ len $cloud }} nodes lack the label node-role.kubernetes.io/edge, instead of one
{{- if eq (len $cloud) (len $nodes) }}. No node is an edge node yet, so run `kubectl label node NODE node-role.kubernetes.io/edge=true` for each node but the server{{ end }}
{{- else -}}
{{- $host := "" -}}
{{- range $type := $types -}}
{{- range dig "status" "addresses" list (first $cloud) -}}
{{- if and (not $host) (eq .type $type) }}{{ $host = .address }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if $host -}}
address: {{ printf (ternary "[%s]:%d" "%s:%d" (contains ":" $host)) $host (int .Values.hub.service.nodePort) | quote }}
{{- else -}}
obstacle: node {{ (first $cloud).metadata.name }} has no IP address
{{- end -}}
{{- end -}}
{{- end -}}
