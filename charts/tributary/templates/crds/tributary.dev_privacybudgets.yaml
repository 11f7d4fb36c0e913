{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if .Values.crds.install }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: privacybudgets.tributary.dev
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
  {{- if .Values.crds.keep }}
  annotations:
    helm.sh/resource-policy: keep
  {{- end }}
spec:
  group: tributary.dev
  scope: Namespaced
  names:
    kind: PrivacyBudget
    listKind: PrivacyBudgetList
    plural: privacybudgets
    singular: privacybudget
    shortNames:
      - pb
    categories:
      - tributary
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Dataset
          type: string
          jsonPath: .spec.dataset
          description: Name of the data set.
        - name: Protects
          type: string
          jsonPath: .spec.protects
          description: Nodes, Rows or Groups.
        - name: Epsilon
          type: string
          jsonPath: .status.epsilon
          description: Privacy loss of all reserved and spent rounds.
        - name: Limit
          type: number
          jsonPath: .spec.epsilon
          description: Limit of the privacy loss.
        - name: Delta
          type: number
          jsonPath: .spec.delta
          description: Probability that the bound fails.
        - name: Campaigns
          type: integer
          jsonPath: .status.campaigns
          description: Campaigns in the account.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Spent
          type: string
          jsonPath: .status.spentEpsilon
          description: Privacy loss of the spent rounds alone.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
          priority: 1
        - name: Group-By
          type: string
          jsonPath: .spec.groupBy
          description: Columns that identify a protected group.
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: Limits the privacy loss of a data set over all campaigns, past and present.
          required:
            - spec
          x-kubernetes-validations:
            - rule: "!has(oldSelf.account) || has(self.account)"
              message: "account records what was spent and cannot be removed: change the spec with kubectl apply, edit or patch instead of replace"
              fieldPath: .account
            - rule: "!has(oldSelf.account) || !has(self.account) || self.account.revision > oldSelf.account.revision || self.account == oldSelf.account"
              message: "account cannot be replaced by an older copy: leave it out of the manifest, or raise account.revision to correct it on purpose"
              fieldPath: .account
            - rule: "!has(self.account) || self.account.formatVersion > 3 || ((self.account.formatVersion == 3 || self.spec.protects != 'Groups') && (!has(self.account.groupBy) || (has(self.spec.groupBy) && self.account.groupBy == self.spec.groupBy)))"
              message: "account is about another unit than spec.protects and spec.groupBy: leave it out of the manifest"
              fieldPath: .account
            - rule: (has(self.spec.dataset) && has(oldSelf.spec.dataset) && self.spec.dataset == oldSelf.spec.dataset) || (!has(self.spec.dataset) && !has(oldSelf.spec.dataset))
              message: "dataset cannot be changed: create another PrivacyBudget"
              fieldPath: .spec.dataset
            - rule: (has(self.spec.protects) && has(oldSelf.spec.protects) && self.spec.protects == oldSelf.spec.protects) || (!has(self.spec.protects) && !has(oldSelf.spec.protects))
              message: "protects cannot be changed: create another PrivacyBudget"
              fieldPath: .spec.protects
            - rule: (has(self.spec.groupBy) && has(oldSelf.spec.groupBy) && self.spec.groupBy == oldSelf.spec.groupBy && self.spec.groupBy.map(item0, item0) == oldSelf.spec.groupBy.map(item0, item0)) || (!has(self.spec.groupBy) && !has(oldSelf.spec.groupBy))
              message: "groupBy cannot be changed: create another PrivacyBudget"
              fieldPath: .spec.groupBy
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                dataset:
                  type: string
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                      message: "must be a name: lower-case letters, digits, - and ."
                      messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                  description: Name of the data set in this namespace's DeviceProfiles. Immutable.
                protects:
                  type: string
                  enum:
                    - Nodes
                    - Rows
                    - Groups
                  description: "What the budget protects. This decides which privacy.guarantee a campaign on the data set needs. Nodes: all data of one node. Campaigns need a guarantee of type Nodes. Rows: one sample. Campaigns need type Nodes, or type Rows without rows.groupBy. Groups: all rows of one group, such as a patient, on a node. Campaigns need type Rows, with rows.groupBy equal to the budget's groupBy. Immutable."
                groupBy:
                  description: "The columns that identify a group, such as a patient's ID. Only for `protects: Groups`. Immutable."
                  minItems: 1
                  maxItems: 8
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 256
                  x-kubernetes-list-type: set
                epsilon:
                  type: number
                  minimum: 0
                  exclusiveMinimum: true
                  maximum: 1000
                  description: Limit of the privacy loss of all campaigns together.
                delta:
                  type: number
                  minimum: 0
                  exclusiveMinimum: true
                  maximum: 1
                  exclusiveMaximum: true
                  x-kubernetes-validations:
                    - rule: self <= 0.001
                      message: must be at most 0.001
                  description: Accepted probability that the privacy loss exceeds `epsilon`. The operator uses this value, not each campaign's own delta, to compute the total privacy loss.
              required:
                - dataset
                - protects
                - epsilon
                - delta
              x-kubernetes-validations:
                - rule: has(self.groupBy) || self.protects != 'Groups'
                  message: "protects: Groups needs the columns that identify a group"
                  fieldPath: .groupBy
                  reason: FieldValueRequired
                - rule: "!has(self.groupBy) || self.protects == 'Groups'"
                  message: "groupBy needs protects: Groups"
                  fieldPath: .groupBy
              description: The limit, written by the data's owner.
            account:
              type: object
              properties:
                formatVersion:
                  type: integer
                  minimum: 1
                  description: "Version of the account's format: 3 if the budget protects Groups, 2 if an entry has exchangesRows, otherwise 1. An operator that is too old to read the format starts no round on the data set."
                revision:
                  type: integer
                  minimum: 1
                  description: Revision of the account. It must increase with every change.
                budgetUid:
                  description: UID that the PrivacyBudget had when the operator last wrote the account.
                  type: string
                  maxLength: 64
                groupBy:
                  description: The columns that identify the groups that this account protects.
                  minItems: 1
                  maxItems: 8
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 256
                  x-kubernetes-list-type: set
                entries:
                  maxItems: 256
                  type: array
                  items:
                    type: object
                    properties:
                      campaign:
                        type: string
                        maxLength: 253
                        description: Name of the FederatedRound.
                      uid:
                        type: string
                        maxLength: 64
                        description: UID that the FederatedRound had when it ran.
                      createdAt:
                        type: string
                        format: date-time
                        description: When the FederatedRound was created.
                      model:
                        description: Name of the campaign's EdgeModel.
                        type: string
                        maxLength: 253
                      mechanism:
                        type: object
                        properties:
                          type:
                            type: string
                            enum:
                              - Nodes
                              - Rows
                            description: Type of the guarantee.
                          noiseMultiplier:
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            description: Noise multiplier per round (Nodes) or per training step (Rows).
                          samplingRate:
                            description: "For type Rows: share of rows in a step."
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 1
                          stepsPerRound:
                            description: "For type Rows: training steps in one round."
                            type: integer
                            minimum: 1
                          evaluationNoiseMultiplier:
                            description: "For type Rows: noise multiplier of one evaluation."
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                          exchangesRows:
                            description: "For type Rows: true if one row can affect both training and evaluation, as with a Tail split. The privacy losses of training and evaluation then add up."
                            type: boolean
                        required:
                          - type
                          - noiseMultiplier
                        description: The campaign's noise settings, which determine the privacy loss of each round.
                      reserved:
                        type: integer
                        minimum: 0
                        description: Number of rounds reserved for the campaign, spent or not. All count against the limit.
                      spent:
                        type: integer
                        minimum: 0
                        description: Number of rounds that the campaign has used. With type Nodes, a round is spent when the hub merges it, and again if the hub repeats the merge. With type Rows, it is spent when the hub assigns it to the nodes.
                      lastRound:
                        type: integer
                        minimum: 0
                        description: Number of the round that was charged last.
                      lastRun:
                        description: "For type Nodes: ID of the hub process that was allowed to merge the round in lastRound. A restarted hub has a new ID. If it merges that round again, the round is charged again."
                        type: string
                        maxLength: 64
                      closed:
                        description: "Set once the campaign is over. Settled: the rounds that it reserved but did not use were returned to the budget. Unconfirmed: the hub could not confirm how many rounds ran, so all reserved rounds count as spent."
                        type: string
                        enum:
                          - Settled
                          - Unconfirmed
                      knownSpent:
                        type: integer
                        minimum: 0
                        description: Number of rounds that were known to have run when the entry became Unconfirmed. More may have run, so the budget charges all reserved rounds instead of this number.
                    required:
                      - campaign
                      - uid
                      - createdAt
                      - mechanism
                      - reserved
                      - spent
                      - lastRound
                  description: One entry for each campaign, oldest first.
                folded:
                  type: object
                  properties:
                    campaigns:
                      type: integer
                      minimum: 0
                      description: Number of entries that were combined.
                    rounds:
                      type: integer
                      minimum: 0
                      description: Total spent rounds of the combined entries.
                    createdUntil:
                      type: string
                      format: date-time
                      description: The latest createdAt among the combined entries.
                    curve:
                      minItems: 75
                      maxItems: 75
                      type: array
                      items:
                        type: number
                        minimum: 0
                      description: Privacy loss of the combined entries, as Rényi divergences of 75 orders from 2 to 1024.
                  required:
                    - campaigns
                    - rounds
                    - createdUntil
                    - curve
                  description: Exact total of old campaigns that have ended. The 64 newest ended ones stay in `entries`.
              required:
                - formatVersion
                - revision
                - entries
              x-kubernetes-map-type: atomic
              description: What campaigns have reserved and spent. Written by the operator; leave it out of manifests.
            status:
              type: object
              properties:
                observedGeneration:
                  description: metadata.generation that this status was computed for; -1 until first reconciled.
                  type: integer
                  minimum: -1
                conditions:
                  description: The condition Ready is always present. Stalled appears while Ready is not True. AccountComplete and AccountConfirmed appear only while they are False.
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        maxLength: 316
                        description: Type of the condition, in CamelCase.
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Status of the condition.
                      observedGeneration:
                        description: metadata.generation that the condition was computed for.
                        type: integer
                        minimum: 0
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When the status last changed.
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        description: Reason of the last transition, in CamelCase; docs/reference/api.md lists them.
                      message:
                        type: string
                        maxLength: 32768
                        description: Human-readable details.
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                epsilon:
                  description: Privacy loss of all reserved and spent rounds, rounded up. It counts against spec.epsilon.
                  type: string
                  maxLength: 32
                spentEpsilon:
                  description: Privacy loss of the spent rounds alone, rounded up.
                  type: string
                  maxLength: 32
                campaigns:
                  type: integer
                  minimum: 0
                  description: Number of campaigns in account.entries and account.folded.
              description: Derived from the account.
              default:
                observedGeneration: -1
{{- end }}
