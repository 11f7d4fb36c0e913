{{/* Helm sees no cluster in `helm template`. Whoever installs the chart may get ClusterRoles, and this one always exists. */}}
{{- define "tributary.seesCluster" -}}
{{- if lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "cluster-admin" }}true{{ end -}}
{{- end -}}

{{/* Whether the root has `nodes`. A template cannot catch a forbidden lookup, and Helm's account may lack the right to
list nodes. They are therefore listed only on request, or if the default of hub.address needs them. */}}
{{- define "tributary.knowsNodes" -}}
{{- $_ := include "tributary.hubAddress" . -}}
{{- if .Values.listNodes }}{{ include "tributary.listNodes" . }}{{ end -}}
{{- if .nodes }}true{{ end -}}
{{- end -}}

{{/* Lists the nodes once, into the root's `nodes`. In .Values, they would change a parent chart's checksums. */}}
{{- define "tributary.listNodes" -}}
{{- if not (hasKey . "nodes") }}{{ $_ := set . "nodes" ((lookup "v1" "Node" "" "").items | default list) }}{{ end -}}
{{- end -}}

{{/* Whether a node meets all requirements. Arguments: the node, and a term of `tributary.nodeTerms`. */}}
{{- define "tributary.meetsAll" -}}
{{- $metadata := (index . 0).metadata -}}
{{- $labels := merge (dict "metadata.name" $metadata.name) ($metadata.labels | default dict) -}}
{{- $meets := true -}}
{{- range index . 1 -}}
{{- $exists := hasKey $labels .key -}}
{{- $values := .values | default (list nil) -}}
{{- $isIn := and $exists (has (get $labels .key) $values) -}}
{{- $excess := $exists | ternary (sub (get $labels .key) (first $values)) 0 -}}
{{- $results := dict "Exists" $exists "DoesNotExist" (not $exists) "In" $isIn "NotIn" (not $isIn) "Gt" (gt $excess 0) "Lt" (lt $excess 0) -}}
{{- $meets = and $meets (get $results .operator) -}}
{{- end -}}
{{- if $meets }}true{{ end -}}
{{- end -}}

{{/* Whether a pod tolerates a node's taints. Arguments: the node, the pod's tolerations, and whether to ignore the taints
that mirror a passing state, such as disk pressure. The taint not-ready is always ignored, because it outlasts its cause. */}}
{{- define "tributary.toleratesNode" -}}
{{- $tolerations := index . 1 -}}
{{- $ignoresState := index . 2 -}}
{{- $all := true -}}
{{- range $taint := dig "spec" "taints" list (index . 0) -}}
{{- $ignored := $ignoresState | ternary "node.kubernetes.io/" "node.kubernetes.io/not-ready" -}}
{{- $passes := or (eq $taint.effect "PreferNoSchedule") (hasPrefix $ignored $taint.key) -}}
{{- range $tolerations -}}
{{- $hasValue := or (eq (.operator | default "") "Exists") (eq (.value | default "") ($taint.value | default "")) -}}
{{- $passes = or $passes (and $hasValue (eq (.key | default $taint.key) $taint.key) (eq (.effect | default $taint.effect) $taint.effect)) -}}
{{- end -}}
{{- $all = and $all $passes -}}
{{- end -}}
{{- if $all }}true{{ end -}}
{{- end -}}

{{/* A pod's nodeSelector and required affinity as a list of terms, each a list of requirements. A node must meet one
term. Argument: a map with nodeSelector and affinity. */}}
{{- define "tributary.nodeTerms" -}}
{{- $common := list -}}
{{- range $key, $value := .nodeSelector }}{{ $common = append $common (dict "key" $key "operator" "In" "values" (list $value)) }}{{ end -}}
{{- $terms := list -}}
{{- range dig "nodeAffinity" "requiredDuringSchedulingIgnoredDuringExecution" "nodeSelectorTerms" list (.affinity | default dict) | default (list dict) -}}
{{- $terms = append $terms (concat $common (.matchExpressions | default list) (.matchFields | default list) | default list) -}}
{{- end -}}
{{- toJson $terms -}}
{{- end -}}

{{- define "tributary.agentTerms" -}}
{{- include "tributary.nodeTerms" (dict "nodeSelector" (include "tributary.agentNodeSelector" . | fromYaml) "affinity" (include "tributary.agentAffinity" . | fromYaml)) -}}
{{- end -}}

{{/* Whether no node can run a component. The nodes must be listed. Arguments: the root, and the component's name. */}}
{{- define "tributary.lacksNodeFor" -}}
{{- $root := index . 0 -}}
{{- $values := get $root.Values (index . 1) -}}
{{- $terms := ternary (include "tributary.agentTerms" $root) (include "tributary.nodeTerms" $values) (eq (index . 1) "agent") | fromJsonArray -}}
{{- $lacks := true -}}
{{- range $node := $root.nodes }}{{ range $terms -}}
{{- if and $lacks (include "tributary.meetsAll" (list $node .)) (include "tributary.toleratesNode" (list $node $values.tolerations true)) -}}
{{- $lacks = false -}}
{{- end -}}
{{- end }}{{ end -}}
{{- if $lacks }}true{{ end -}}
{{- end -}}

{{/* The label selector of the nodes that `helm test` uses. A selector cannot express alternatives, so it has the agents'
first term. Helm renders hooks only in an install or upgrade, so the selector names nodes only if it must: if more than
four match, or if it cannot express the whole term. */}}
{{- define "tributary.testSelector" -}}
{{- $term := first (include "tributary.agentTerms" . | fromJsonArray) -}}
{{- $selector := list -}}
{{- range $term -}}
{{- if not (or (has .operator (list "Gt" "Lt")) (eq .key "metadata.name")) }}{{ $selector = append $selector . }}{{ end -}}
{{- end -}}
{{- $matches := 0 -}}
{{- $usable := list -}}
{{- if include "tributary.knowsNodes" . -}}
{{- range $node := .nodes -}}
{{- if include "tributary.meetsAll" (list $node $term) -}}
{{- $matches = add1 $matches -}}
{{- $host := dig "metadata" "labels" "kubernetes.io/hostname" "" $node -}}
{{- if and (lt (len $usable) 4) $host (include "tributary.toleratesNode" (list $node $.Values.agent.tolerations false)) -}}
{{- range dig "status" "conditions" list $node -}}
{{- if and (eq .type "Ready") (eq .status "True") (not (dig "spec" "unschedulable" false $node)) }}{{ $usable = append $usable $host }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and $usable (or (gt $matches 4) (ne (len $selector) (len $term))) -}}
{{- $selector = append $selector (dict "key" "kubernetes.io/hostname" "operator" "In" "values" $usable) -}}
{{- end -}}
matchExpressions: {{ toJson $selector }}
{{- end -}}

{{/* The agents' first term, narrowed to the test's nodes. */}}
{{- define "tributary.testAffinity" -}}
{{- $term := dig "nodeAffinity" "requiredDuringSchedulingIgnoredDuringExecution" "nodeSelectorTerms" list (include "tributary.agentAffinity" . | fromYaml) | default (list dict) | first -}}
{{- $expressions := concat ($term.matchExpressions | default list) (include "tributary.testSelector" . | fromYaml).matchExpressions | default list | uniq -}}
{{- if or $term $expressions -}}
nodeAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    nodeSelectorTerms: {{ toJson (list (set $term "matchExpressions" $expressions)) }}
{{- end -}}
{{- end -}}

{{- define "tributary.cloudNodeAdvice" -}}
By default, the operator and the hub need a node that has no taint and lacks the label node-role.kubernetes.io/edge.
On a cluster of one node, remove its taints, and add `--values charts/tributary/values-one-node.yaml`, which is also in the packed chart.
Otherwise remove the label from a node, or change nodeSelector, affinity and tolerations under `operator` and `hub`.
{{- end -}}
