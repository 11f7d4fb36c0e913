{{/* Image reference. Arguments: the image's values, and the default tag.
Up to 0.4.0 the images were named tributary/NAME, which is somebody else's account on Docker Hub. An upgrade can combine
either default with the images of either time, so the tag decides which name the node has. */}}
{{- define "tributary.image" -}}
{{- $image := index . 0 -}}
{{- $isOlder := regexMatch "^0\\.[1-4]\\.0$" ($image.tag | default "") -}}
{{- $name := $isOlder | ternary "tributary/${2}" "tributary.invalid/${2}" -}}
{{- $repository := regexReplaceAll "^tributary(\\.invalid)?/(operator|edge-agent)$" $image.repository $name -}}
{{- if $image.digest -}}
{{ $image.repository }}@{{ $image.digest }}
{{- else -}}
{{ $repository }}:{{ $image.tag | default (index . 1) }}
{{- end -}}
{{- end -}}

{{/* With --reuse-values, Helm uses the defaults of the installed chart, which lacks newer values. This adds them to
.Values. Every template includes it first, so the order of rendering does not matter. */}}
{{- define "tributary.applyDefaults" -}}
{{- $fromFirstRelease := not (and .Values.proxy .Values.authorities .Values.hub.publish .Values.operator.leaderElection) -}}
{{- $defaults := include "tributary.laterDefaults" . | fromYaml -}}
{{- include "tributary.fillMissing" (list .Values $defaults $fromFirstRelease) -}}
{{- include "tributary.dropNulls" .Values -}}
{{- end -}}

{{/* Helm removes a value that is set to null. With --reuse-values the null of an earlier installation stays. */}}
{{- define "tributary.dropNulls" -}}
{{- $values := . -}}
{{- range $name, $value := $values -}}
{{- if kindIs "invalid" $value -}}
{{- $_ := unset $values $name -}}
{{- else if kindIs "map" $value -}}
{{- include "tributary.dropNulls" $value -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Arguments: values, their defaults, and whether to fill in `resources` too. Since 0.2.0 all of those have defaults,
so a missing one was removed with null. */}}
{{- define "tributary.fillMissing" -}}
{{- $values := index . 0 -}}
{{- $withResources := index . 2 -}}
{{- range $name, $default := index . 1 -}}
{{- $value := index $values $name -}}
{{- if eq $name "resources" -}}
{{- if and $withResources (or $value (not (hasKey $values $name))) -}}
{{- $_ := set $values $name (mergeOverwrite $default ($value | default dict)) -}}
{{- end -}}
{{- else if kindIs "invalid" $value -}}
{{- $_ := set $values $name $default -}}
{{- else if kindIs "map" $default -}}
{{- include "tributary.fillMissing" (list $value $default $withResources) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Validates the lease timings here, because the schema cannot compare two values. */}}
{{- define "tributary.renewDeadline" -}}
{{- $lease := .Values.operator.leaderElection -}}
{{- $deadline := int $lease.renewDeadlineSeconds -}}
{{- if ge $deadline (int $lease.leaseDurationSeconds) -}}
{{- fail (printf "operator.leaderElection.renewDeadlineSeconds is %d: it must be less than leaseDurationSeconds, which is %d" $deadline (int $lease.leaseDurationSeconds)) -}}
{{- end -}}
{{- if ge (int $lease.retryPeriodSeconds) $deadline -}}
{{- fail (printf "operator.leaderElection.retryPeriodSeconds is %d: it must be less than renewDeadlineSeconds, which is %d" (int $lease.retryPeriodSeconds) $deadline) -}}
{{- end -}}
{{- $deadline -}}
{{- end -}}

{{- define "tributary.checkTrainingLimit" -}}
{{- $limit := .Values.training.defaultMemoryLimit -}}
{{- if and (hasSuffix "Mi" $limit) (lt (trimSuffix "Mi" $limit | int) 256) -}}
{{- fail (printf "training.defaultMemoryLimit is %s: it must be at least 256Mi, which training pods request" $limit) -}}
{{- end -}}
{{- if and (ne $limit "1Gi") (not .Values.crds.install) -}}
{{- fail (printf "training.defaultMemoryLimit is %s, but crds.install is false: set it to 1Gi, and set spec.template.resources in each FederatedRound" $limit) -}}
{{- end -}}
{{- end -}}

{{- define "tributary.roundExportUri" -}}
{{- if and .Values.hub.roundExport.storageUri (not .Values.hub.roundExport.s3Secret) -}}
{{- fail "hub.roundExport.storageUri is set, but hub.roundExport.s3Secret is empty: name the Secret with the bucket's keys" -}}
{{- end -}}
{{- if and .Values.hub.roundExport.s3Secret (not .Values.hub.roundExport.storageUri) -}}
{{- fail "hub.roundExport.s3Secret is set, but hub.roundExport.storageUri is empty: set it, such as to s3://warehouse/tributary" -}}
{{- end -}}
{{- .Values.hub.roundExport.storageUri -}}
{{- end -}}

{{/* Update strategy of the agent DaemonSets. */}}
{{- define "tributary.agentUpdateStrategy" -}}
type: {{ .Values.agent.updateStrategy }}
{{- if eq .Values.agent.updateStrategy "RollingUpdate" }}
{{- $value := .Values.agent.maxUnavailable | toString }}
rollingUpdate:
  maxUnavailable: {{ if hasSuffix "%" $value }}{{ $value | quote }}{{ else }}{{ $value }}{{ end }}
{{- end }}
{{- end -}}

{{/* Only the serving pods surge, because a node must have one fetcher. A DaemonSet cannot have both limits. */}}
{{- define "tributary.servingUpdateStrategy" -}}
{{- $strategy := include "tributary.agentUpdateStrategy" . | fromYaml -}}
{{- if and .Values.agent.surge $strategy.rollingUpdate -}}
{{- $_ := set $strategy "rollingUpdate" (dict "maxSurge" $strategy.rollingUpdate.maxUnavailable "maxUnavailable" 0) -}}
{{- end -}}
{{- toYaml $strategy -}}
{{- end -}}

{{/* An older agent lacks the command of the startup probe, so it would never become ready. */}}
{{- define "tributary.agentSurge" -}}
{{- $image := .Values.image.edgeAgent -}}
{{- if and (not $image.digest) (regexMatch "^v?0[.][1-4][.]" (toString $image.tag)) -}}
{{- fail (printf "agent.surge is true, but image.edgeAgent.tag is %s: use 0.5.0 or newer, or turn agent.surge off" $image.tag) -}}
{{- end -}}
true
{{- end -}}

{{/* Role labels must match by key: some platforms set the value "", others "true". A nodeSelector compares values, so
role labels with an empty value in agent.nodeSelector become Exists requirements in the affinity. */}}
{{- define "tributary.agentRoles" -}}
{{- range $label, $value := .Values.agent.nodeSelector }}
{{- if and (hasPrefix "node-role.kubernetes.io/" $label) (eq $value "") }}
- key: {{ $label }}
  operator: Exists
{{- end }}
{{- end }}
{{- end -}}

{{- define "tributary.agentNodeSelector" -}}
{{- $roles := include "tributary.agentRoles" . | fromYamlArray -}}
{{- $selector := deepCopy (.Values.agent.nodeSelector | default dict) -}}
{{- range $roles }}{{ $_ := unset $selector .key }}{{ end -}}
{{- toYaml $selector -}}
{{- end -}}

{{/* nodeSelectorTerms are ORed, so the role requirements are added to each term. */}}
{{- define "tributary.agentAffinity" -}}
{{- $roles := include "tributary.agentRoles" . | fromYamlArray -}}
{{- $affinity := deepCopy (.Values.agent.affinity | default dict) -}}
{{- if $roles -}}
{{- $ofNodes := $affinity.nodeAffinity | default dict -}}
{{- $required := $ofNodes.requiredDuringSchedulingIgnoredDuringExecution | default dict -}}
{{- $terms := list -}}
{{- range $required.nodeSelectorTerms | default (list dict) -}}
{{- $terms = append $terms (set . "matchExpressions" (concat (.matchExpressions | default list) $roles)) -}}
{{- end -}}
{{- $required = set $required "nodeSelectorTerms" $terms -}}
{{- $ofNodes = set $ofNodes "requiredDuringSchedulingIgnoredDuringExecution" $required -}}
{{- $affinity = set $affinity "nodeAffinity" $ofNodes -}}
{{- end -}}
{{- toYaml $affinity -}}
{{- end -}}

{{- define "tributary.apiServerRule" -}}
ports:
{{- range .Values.networkPolicy.apiServerPorts }}
- protocol: TCP
  port: {{ int . }}
{{- end }}
{{- end -}}

{{/* trainers.allowed as JSON. Validated here, because the schema's error would only quote the pattern. Each $ is
doubled, because the kubelet would otherwise expand $(NAME) in a command. */}}
{{- define "tributary.allowedTrainers" -}}
{{- range $index, $entry := .Values.trainers.allowed -}}
{{- if not (regexMatch (include "tributary.trainerImagePattern" .) $entry.image) -}}
{{- fail (printf "trainers.allowed[%d].image is %q: it must be %s" $index $entry.image (include "tributary.trainerImageHint" .)) -}}
{{- end -}}
{{- if and $entry.command $entry.anyCommand -}}
{{- fail (printf "trainers.allowed[%d] has both command and anyCommand: remove one" $index) -}}
{{- end -}}
{{- end -}}
{{- .Values.trainers.allowed | toJson | replace "$" "$$" -}}
{{- end -}}
