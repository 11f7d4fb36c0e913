{{/* Lists the nodes once, and caches the result in .Values. Helm sees no cluster in `helm template`. */}}
{{- define "tributary.seesCluster" -}}
{{- if not (hasKey .Values "listedNodes") -}}
{{- $found := lookup "v1" "Node" "" "" -}}
{{- $_ := set .Values "listedNodes" (dict "exists" (not (empty $found)) "items" ($found.items | default list)) -}}
{{- end -}}
{{- if .Values.listedNodes.exists }}true{{ end -}}
{{- end -}}

{{/* Whether labels meet all requirements. Arguments: the labels, and a list as in matchExpressions. Gt and Lt always pass. */}}
{{- define "tributary.meetsAll" -}}
{{- $labels := index . 0 | default dict -}}
{{- $meets := true -}}
{{- range index . 1 -}}
{{- $exists := hasKey $labels .key -}}
{{- $isIn := and $exists (has (get $labels .key) (.values | default list)) -}}
{{- $meets = and $meets (dig .operator true (dict "Exists" $exists "DoesNotExist" (not $exists) "In" $isIn "NotIn" (not $isIn))) -}}
{{- end -}}
{{- if $meets }}true{{ end -}}
{{- end -}}

{{/* Whether a pod may run on a node in spite of its lasting taints. Arguments: the node, and the pod's tolerations. */}}
{{- define "tributary.toleratesNode" -}}
{{- $tolerations := index . 1 -}}
{{- $all := true -}}
{{- range $taint := dig "spec" "taints" list (index . 0) -}}
{{- $passes := or (eq $taint.effect "PreferNoSchedule") (hasPrefix "node.kubernetes.io/" $taint.key) -}}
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
{{- $terms = append $terms (concat $common (.matchExpressions | default list) | default list) -}}
{{- end -}}
{{- toJson $terms -}}
{{- end -}}

{{- define "tributary.agentTerms" -}}
{{- include "tributary.nodeTerms" (dict "nodeSelector" (include "tributary.agentNodeSelector" . | fromYaml) "affinity" (include "tributary.agentAffinity" . | fromYaml)) -}}
{{- end -}}

{{/* Whether Helm sees a cluster in which no node can run a component. Arguments: the root, and the component's name. */}}
{{- define "tributary.lacksNodeFor" -}}
{{- $root := index . 0 -}}
{{- $values := get $root.Values (index . 1) -}}
{{- $terms := ternary (include "tributary.agentTerms" $root) (include "tributary.nodeTerms" $values) (eq (index . 1) "agent") | fromJsonArray -}}
{{- $lacks := include "tributary.seesCluster" $root -}}
{{- range $node := $root.Values.listedNodes.items }}{{ range $terms -}}
{{- if and $lacks (include "tributary.meetsAll" (list $node.metadata.labels .)) (include "tributary.toleratesNode" (list $node $values.tolerations)) -}}
{{- $lacks = "" -}}
{{- end -}}
{{- end }}{{ end -}}
{{- $lacks -}}
{{- end -}}

{{/* The label selector of the nodes that `helm test` uses. A selector cannot express alternatives, so it has the agents'
first term. Helm renders hooks only in an install or upgrade, so it names four nodes only if more of them match. */}}
{{- define "tributary.testSelector" -}}
{{- $term := list -}}
{{- range first (include "tributary.agentTerms" . | fromJsonArray) -}}
{{- if not (has .operator (list "Gt" "Lt")) }}{{ $term = append $term . }}{{ end -}}
{{- end -}}
{{- $matches := 0 -}}
{{- $usable := list -}}
{{- range $node := .Values.listedNodes.items -}}
{{- if include "tributary.meetsAll" (list $node.metadata.labels $term) -}}
{{- $matches = add1 $matches -}}
{{- $host := dig "metadata" "labels" "kubernetes.io/hostname" "" $node -}}
{{- range dig "status" "conditions" list $node -}}
{{- if and (lt (len $usable) 4) (eq .type "Ready") (eq .status "True") $host (not (dig "spec" "unschedulable" false $node)) (include "tributary.toleratesNode" (list $node $.Values.agent.tolerations)) -}}
{{- $usable = append $usable $host -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and (gt $matches 4) $usable }}{{ $term = append $term (dict "key" "kubernetes.io/hostname" "operator" "In" "values" $usable) }}{{ end -}}
matchExpressions: {{ toJson $term }}
{{- end -}}

{{- define "tributary.testAffinity" -}}
{{- $selector := include "tributary.testSelector" . | fromYaml -}}
{{- if $selector.matchExpressions -}}
nodeAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    nodeSelectorTerms: {{ toJson (list $selector) }}
{{- end -}}
{{- end -}}

{{- define "tributary.cloudNodeAdvice" -}}
By default, the operator and the hub need a node that has no taint and lacks the label node-role.kubernetes.io/edge.
On a cluster of one node, add `--values charts/tributary/values-one-node.yaml`. That file is also in the packed chart.
Otherwise remove the label from a node, or change nodeSelector, affinity and tolerations under `operator` and `hub`.
{{- end -}}
