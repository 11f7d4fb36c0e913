{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- define "tributary.trainerImagePattern" -}}
^(\*|([A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?(:[0-9]{1,5})?(\/[a-z0-9*][a-z0-9._*-]*)+|[a-z0-9][a-z0-9._-]*)(:[A-Za-z0-9_*][A-Za-z0-9._*-]*)?(@sha256:[0-9a-f]{64})?)$
{{- end -}}

{{- define "tributary.trainerImageHint" -}}
an image such as registry.example/team/trainer:1.4, optionally with @sha256: and 64 digits, or with * in the path or tag but not in the registry
{{- end -}}
