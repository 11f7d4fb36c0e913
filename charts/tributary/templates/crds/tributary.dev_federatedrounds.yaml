{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- include "tributary.checkTrainingLimit" . -}}
{{- if .Values.crds.install }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: federatedrounds.tributary.dev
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
    kind: FederatedRound
    listKind: FederatedRoundList
    plural: federatedrounds
    singular: federatedround
    shortNames:
      - fr
    categories:
      - tributary
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Phase
          type: string
          jsonPath: .status.phase
          description: Current phase of the campaign.
        - name: Round
          type: string
          jsonPath: .status.roundProgress
          description: Current and total rounds.
        - name: Updates
          type: string
          jsonPath: .status.updatesProgress
          description: Received and expected updates in this round.
        - name: Metric
          type: string
          jsonPath: .status.metric
          description: Metric of the last finished round.
        - name: Model
          type: string
          jsonPath: .status.modelVersion
          description: Last published version.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Metric-Name
          type: string
          jsonPath: .status.metricName
          description: Name of the metric in the METRIC column.
        - name: Zones
          type: string
          jsonPath: .status.zonesProgress
          description: Zones whose edge controller accepts updates, out of those with work.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: Reason of the Progressing condition.
          priority: 1
        - name: Coverage
          type: string
          jsonPath: .status.metricCoverage
          description: Eligible nodes that METRIC covers, unless it covers all.
        - name: Attention
          type: string
          jsonPath: .status.attention
          description: The most important problem, if there is one.
      schema:
        openAPIV3Schema:
          type: object
          description: "A federated learning campaign: in each round, nodes train an EdgeModel on their local data and the hub merges their updates."
          required:
            - spec
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 63
              message: "metadata.name must have at most 63 characters: training pods are named after it"
              messageExpression: "'\"' + self.metadata.name + '\": metadata.name must have at most 63 characters: training pods are named after it'"
            - rule: "(has(self.spec.task) && has(oldSelf.spec.task) && self.spec.task == oldSelf.spec.task && (has(self.spec.task.statistics) ? (has(self.spec.task.statistics.columns) ? self.spec.task.statistics.columns.map(item0, item0.name) : []) : []) == (has(oldSelf.spec.task.statistics) ? (has(oldSelf.spec.task.statistics.columns) ? oldSelf.spec.task.statistics.columns.map(item0, item0.name) : []) : []) && (has(self.spec.task.statistics) ? (has(self.spec.task.statistics.columns) ? self.spec.task.statistics.columns.map(item0, (has(item0.categories) ? item0.categories.map(item1, item1) : [])) : []) : []) == (has(oldSelf.spec.task.statistics) ? (has(oldSelf.spec.task.statistics.columns) ? oldSelf.spec.task.statistics.columns.map(item0, (has(item0.categories) ? item0.categories.map(item1, item1) : [])) : []) : []) && (has(self.spec.task.statistics) ? (has(self.spec.task.statistics.groupBy) ? (has(self.spec.task.statistics.groupBy.categories) ? self.spec.task.statistics.groupBy.categories.map(item0, item0) : []) : []) : []) == (has(oldSelf.spec.task.statistics) ? (has(oldSelf.spec.task.statistics.groupBy) ? (has(oldSelf.spec.task.statistics.groupBy.categories) ? oldSelf.spec.task.statistics.groupBy.categories.map(item0, item0) : []) : []) : []) && (has(self.spec.task.statistics) ? (has(self.spec.task.statistics.quantiles) ? self.spec.task.statistics.quantiles.map(item0, item0) : []) : []) == (has(oldSelf.spec.task.statistics) ? (has(oldSelf.spec.task.statistics.quantiles) ? oldSelf.spec.task.statistics.quantiles.map(item0, item0) : []) : [])) || (!has(self.spec.task) && !has(oldSelf.spec.task))"
              message: "task cannot be changed: create another FederatedRound"
              fieldPath: .spec.task
            - rule: (has(self.spec.modelRef) && has(oldSelf.spec.modelRef) && self.spec.modelRef == oldSelf.spec.modelRef) || (!has(self.spec.modelRef) && !has(oldSelf.spec.modelRef))
              message: "modelRef cannot be changed: create another FederatedRound"
              fieldPath: .spec.modelRef
            - rule: (has(self.spec.dataset) && has(oldSelf.spec.dataset) && self.spec.dataset == oldSelf.spec.dataset) || (!has(self.spec.dataset) && !has(oldSelf.spec.dataset))
              message: "dataset cannot be changed: create another FederatedRound"
              fieldPath: .spec.dataset
            - rule: "(has(self.spec.trainer) && has(oldSelf.spec.trainer) && self.spec.trainer == oldSelf.spec.trainer && (has(self.spec.trainer.container) ? (has(self.spec.trainer.container.supplementalGroups) ? self.spec.trainer.container.supplementalGroups.map(item0, item0) : []) : []) == (has(oldSelf.spec.trainer.container) ? (has(oldSelf.spec.trainer.container.supplementalGroups) ? oldSelf.spec.trainer.container.supplementalGroups.map(item0, item0) : []) : [])) || (!has(self.spec.trainer) && !has(oldSelf.spec.trainer))"
              message: "trainer cannot be changed: create another FederatedRound"
              fieldPath: .spec.trainer
            - rule: "(has(self.spec.training) && has(oldSelf.spec.training) && (self.spec.training == oldSelf.spec.training || (has(oldSelf.status) && has(oldSelf.status.phase) && (!has(oldSelf.status.settings) || has(oldSelf.status.settings.defaultsOf)) && (has(self.spec.training.loss) ? has(oldSelf.spec.training.loss) && self.spec.training.loss == oldSelf.spec.training.loss : !has(oldSelf.spec.training.loss)) && (has(self.spec.training.optimizer) ? has(oldSelf.spec.training.optimizer) && (has(self.spec.training.optimizer.type) ? has(oldSelf.spec.training.optimizer.type) && self.spec.training.optimizer.type == oldSelf.spec.training.optimizer.type : !has(oldSelf.spec.training.optimizer.type)) && (has(self.spec.training.optimizer.learningRate) ? self.spec.training.optimizer.learningRate : 0.01) == (has(oldSelf.spec.training.optimizer.learningRate) ? oldSelf.spec.training.optimizer.learningRate : 0.01) && (has(self.spec.training.optimizer.sgd) ? has(oldSelf.spec.training.optimizer.sgd) && self.spec.training.optimizer.sgd == oldSelf.spec.training.optimizer.sgd : !has(oldSelf.spec.training.optimizer.sgd)) && (has(self.spec.training.optimizer.adam) ? has(oldSelf.spec.training.optimizer.adam) && self.spec.training.optimizer.adam == oldSelf.spec.training.optimizer.adam : !has(oldSelf.spec.training.optimizer.adam)) && (has(self.spec.training.optimizer.adamW) ? has(oldSelf.spec.training.optimizer.adamW) && self.spec.training.optimizer.adamW == oldSelf.spec.training.optimizer.adamW : !has(oldSelf.spec.training.optimizer.adamW)) && (has(self.spec.training.optimizer.adagrad) ? has(oldSelf.spec.training.optimizer.adagrad) && self.spec.training.optimizer.adagrad == oldSelf.spec.training.optimizer.adagrad : !has(oldSelf.spec.training.optimizer.adagrad)) && (has(self.spec.training.optimizer.rmsProp) ? has(oldSelf.spec.training.optimizer.rmsProp) && self.spec.training.optimizer.rmsProp == oldSelf.spec.training.optimizer.rmsProp : !has(oldSelf.spec.training.optimizer.rmsProp)) && (has(self.spec.training.optimizer.yogi) ? has(oldSelf.spec.training.optimizer.yogi) && self.spec.training.optimizer.yogi == oldSelf.spec.training.optimizer.yogi : !has(oldSelf.spec.training.optimizer.yogi)) : !has(oldSelf.spec.training.optimizer)) && (has(self.spec.training.schedule) ? has(oldSelf.spec.training.schedule) && self.spec.training.schedule == oldSelf.spec.training.schedule : !has(oldSelf.spec.training.schedule)) && (has(self.spec.training.epochs) ? self.spec.training.epochs : 1) == (has(oldSelf.spec.training.epochs) ? oldSelf.spec.training.epochs : 1) && (has(self.spec.training.classWeights) ? has(oldSelf.spec.training.classWeights) && self.spec.training.classWeights == oldSelf.spec.training.classWeights : !has(oldSelf.spec.training.classWeights)) && (has(self.spec.training.storeClassWeights) ? has(oldSelf.spec.training.storeClassWeights) && self.spec.training.storeClassWeights == oldSelf.spec.training.storeClassWeights : !has(oldSelf.spec.training.storeClassWeights)) && (has(self.spec.training.augmentation) ? has(oldSelf.spec.training.augmentation) && self.spec.training.augmentation == oldSelf.spec.training.augmentation : !has(oldSelf.spec.training.augmentation)) && (has(self.spec.training.gradientClipping) ? has(oldSelf.spec.training.gradientClipping) && self.spec.training.gradientClipping == oldSelf.spec.training.gradientClipping : !has(oldSelf.spec.training.gradientClipping)) && (has(self.spec.training.output) ? has(oldSelf.spec.training.output) && self.spec.training.output == oldSelf.spec.training.output : !has(oldSelf.spec.training.output)) && (has(self.spec.training.frozenParameters) ? has(oldSelf.spec.training.frozenParameters) && self.spec.training.frozenParameters == oldSelf.spec.training.frozenParameters : !has(oldSelf.spec.training.frozenParameters)) && (has(self.spec.training.adapters) ? has(oldSelf.spec.training.adapters) && self.spec.training.adapters == oldSelf.spec.training.adapters : !has(oldSelf.spec.training.adapters)) && (has(self.spec.training.memoryLimit) ? has(oldSelf.spec.training.memoryLimit) && self.spec.training.memoryLimit == oldSelf.spec.training.memoryLimit : !has(oldSelf.spec.training.memoryLimit)) && (has(self.spec.training.batchSize) ? self.spec.training.batchSize : 32) == (has(oldSelf.spec.training.batchSize) ? oldSelf.spec.training.batchSize : 32) && (has(self.spec.training.threads) ? has(oldSelf.spec.training.threads) && self.spec.training.threads == oldSelf.spec.training.threads : !has(oldSelf.spec.training.threads)) && (has(self.spec.training.device) ? has(oldSelf.spec.training.device) && self.spec.training.device == oldSelf.spec.training.device : !has(oldSelf.spec.training.device)) && (has(self.spec.training.seed) ? has(oldSelf.spec.training.seed) && self.spec.training.seed == oldSelf.spec.training.seed : !has(oldSelf.spec.training.seed)))) && (has(self.spec.training.frozenParameters) ? self.spec.training.frozenParameters.map(item0, item0) : []) == (has(oldSelf.spec.training.frozenParameters) ? oldSelf.spec.training.frozenParameters.map(item0, item0) : []) && (has(self.spec.training.adapters) ? (has(self.spec.training.adapters.targets) ? self.spec.training.adapters.targets.map(item0, item0) : []) : []) == (has(oldSelf.spec.training.adapters) ? (has(oldSelf.spec.training.adapters.targets) ? oldSelf.spec.training.adapters.targets.map(item0, item0) : []) : []) && (has(self.spec.training.adapters) ? (has(self.spec.training.adapters.alsoTrain) ? self.spec.training.adapters.alsoTrain.map(item0, item0) : []) : []) == (has(oldSelf.spec.training.adapters) ? (has(oldSelf.spec.training.adapters.alsoTrain) ? oldSelf.spec.training.adapters.alsoTrain.map(item0, item0) : []) : [])) || (!has(self.spec.training) && !has(oldSelf.spec.training))"
              message: "training cannot be changed: create another FederatedRound"
              fieldPath: .spec.training
            - rule: '(has(self.spec.evaluation) && has(oldSelf.spec.evaluation) && (self.spec.evaluation == oldSelf.spec.evaluation || (has(oldSelf.status) && has(oldSelf.status.phase) && (!has(oldSelf.status.settings) || has(oldSelf.status.settings.defaultsOf)) && (has(self.spec.evaluation.holdoutFraction) ? has(oldSelf.spec.evaluation.holdoutFraction) && self.spec.evaluation.holdoutFraction == oldSelf.spec.evaluation.holdoutFraction : !has(oldSelf.spec.evaluation.holdoutFraction)) && (has(self.spec.evaluation.split) ? self.spec.evaluation.split : "Tail") == (has(oldSelf.spec.evaluation.split) ? oldSelf.spec.evaluation.split : "Tail") && (has(self.spec.evaluation.metrics) ? has(oldSelf.spec.evaluation.metrics) && self.spec.evaluation.metrics == oldSelf.spec.evaluation.metrics : !has(oldSelf.spec.evaluation.metrics)) && (has(self.spec.evaluation.deadlineSeconds) ? has(oldSelf.spec.evaluation.deadlineSeconds) && self.spec.evaluation.deadlineSeconds == oldSelf.spec.evaluation.deadlineSeconds : !has(oldSelf.spec.evaluation.deadlineSeconds)))) && (has(self.spec.evaluation.metrics) ? self.spec.evaluation.metrics.map(item0, item0) : []) == (has(oldSelf.spec.evaluation.metrics) ? oldSelf.spec.evaluation.metrics.map(item0, item0) : [])) || (!has(self.spec.evaluation) && !has(oldSelf.spec.evaluation))'
              message: "evaluation cannot be changed: create another FederatedRound"
              fieldPath: .spec.evaluation
            - rule: (has(self.spec.aggregation) && has(oldSelf.spec.aggregation) && self.spec.aggregation == oldSelf.spec.aggregation) || (!has(self.spec.aggregation) && !has(oldSelf.spec.aggregation))
              message: "aggregation cannot be changed: create another FederatedRound"
              fieldPath: .spec.aggregation
            - rule: (has(self.spec.privacy) && has(oldSelf.spec.privacy) && self.spec.privacy == oldSelf.spec.privacy) || (!has(self.spec.privacy) && !has(oldSelf.spec.privacy))
              message: "privacy cannot be changed: create another FederatedRound"
              fieldPath: .spec.privacy
            - rule: (has(self.spec.transfer) && has(oldSelf.spec.transfer) && self.spec.transfer == oldSelf.spec.transfer) || (!has(self.spec.transfer) && !has(oldSelf.spec.transfer))
              message: "transfer cannot be changed: create another FederatedRound"
              fieldPath: .spec.transfer
            - rule: (has(self.spec.survey) && has(oldSelf.spec.survey) && self.spec.survey == oldSelf.spec.survey) || (!has(self.spec.survey) && !has(oldSelf.spec.survey))
              message: "survey cannot be changed: create another FederatedRound"
              fieldPath: .spec.survey
            - rule: (has(self.spec.hierarchy.type) && has(oldSelf.spec.hierarchy.type) && self.spec.hierarchy.type == oldSelf.spec.hierarchy.type) || (!has(self.spec.hierarchy.type) && !has(oldSelf.spec.hierarchy.type))
              message: "hierarchy.type cannot be changed: create another FederatedRound"
              fieldPath: .spec.hierarchy.type
            - rule: (has(self.spec.lateUpdates) && has(oldSelf.spec.lateUpdates) && self.spec.lateUpdates == oldSelf.spec.lateUpdates) || (!has(self.spec.lateUpdates) && !has(oldSelf.spec.lateUpdates))
              message: "lateUpdates cannot be changed: create another FederatedRound"
              fieldPath: .spec.lateUpdates
            - rule: "(has(self.spec.personalization) && has(oldSelf.spec.personalization) && self.spec.personalization == oldSelf.spec.personalization && (has(self.spec.personalization.localParameters) ? (has(self.spec.personalization.localParameters.names) ? self.spec.personalization.localParameters.names.map(item0, item0) : []) : []) == (has(oldSelf.spec.personalization.localParameters) ? (has(oldSelf.spec.personalization.localParameters.names) ? oldSelf.spec.personalization.localParameters.names.map(item0, item0) : []) : [])) || (!has(self.spec.personalization) && !has(oldSelf.spec.personalization))"
              message: "personalization cannot be changed: create another FederatedRound"
              fieldPath: .spec.personalization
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
                task:
                  type: object
                  properties:
                    type:
                      default: Training
                      description: "Training: trains the EdgeModel. Evaluation: evaluates one version on all of each node's data. Statistics: summarizes columns, without a model. Evaluation and Statistics run one round and never publish. Default: Training."
                      type: string
                      enum:
                        - Training
                        - Evaluation
                        - Statistics
                    evaluation:
                      type: object
                      properties:
                        version:
                          description: "The model version to evaluate. Default: the version served when the campaign starts."
                          type: integer
                          minimum: 1
                          maximum: 2147483647
                      description: Settings for type Evaluation.
                    statistics:
                      type: object
                      properties:
                        columns:
                          minItems: 1
                          maxItems: 64
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                minLength: 1
                                maxLength: 256
                                description: Name of the column in the data set.
                              binEdges:
                                description: Edges of the histogram's bins. Quantiles are estimated from this histogram. Each bin includes its lower edge, and the last bin also includes its upper edge. If unset, a numeric column gets only a mean and a standard deviation.
                                minItems: 2
                                maxItems: 129
                                type: array
                                items:
                                  type: number
                                  minimum: -1000000000000000000
                                  maximum: 1000000000000000000
                                x-kubernetes-validations:
                                  - rule: self.all(x, self.indexOf(x) == self.lastIndexOf(x))
                                    message: must not have the same number twice
                              categories:
                                description: The values to count, spelled as in the data. All other values share one count.
                                minItems: 2
                                maxItems: 128
                                type: array
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 64
                                x-kubernetes-list-type: set
                            required:
                              - name
                            x-kubernetes-validations:
                              - rule: "!has(self.binEdges) || !has(self.categories)"
                                message: set either binEdges or categories, not both
                                fieldPath: .categories
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          description: Columns to describe.
                        groupBy:
                          description: Also computes the statistics separately for each category of one column.
                          type: object
                          properties:
                            column:
                              type: string
                              minLength: 1
                              maxLength: 256
                              description: Name of a categorical column. It must not also be in `columns`.
                            categories:
                              minItems: 2
                              maxItems: 32
                              type: array
                              items:
                                type: string
                                minLength: 1
                                maxLength: 64
                              x-kubernetes-list-type: set
                              description: Values that each form a group. Rows with any other value form one more group.
                          required:
                            - column
                            - categories
                        quantiles:
                          description: "Quantiles to estimate for the columns with binEdges. Default: 0.25, 0.5 and 0.75."
                          minItems: 1
                          maxItems: 16
                          type: array
                          items:
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 1
                            exclusiveMaximum: true
                          x-kubernetes-list-type: set
                        zoneLabel:
                          description: "Node label that assigns nodes to zones. The result also has statistics for each zone. Default: topology.kubernetes.io/zone."
                          type: string
                          maxLength: 317
                          x-kubernetes-validations:
                            - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                              message: must be a label key such as site or example.com/site
                              messageExpression: "'\"' + self + '\": must be a label key such as site or example.com/site'"
                        minCellCount:
                          description: To protect single rows, each node leaves out the bins, categories and groups that have fewer rows than this. If the DeviceProfile sets a higher minCellCount for the data set, the higher value applies.
                          type: integer
                          minimum: 1
                          maximum: 1000000
                      required:
                        - columns
                      x-kubernetes-validations:
                        - rule: "!has(self.groupBy) || self.columns.all(c, c.name != self.groupBy.column)"
                          message: groupBy.column must not be listed in columns; the status has the row count of each group
                          fieldPath: .groupBy
                        - rule: "!has(self.groupBy) || self.columns.size() * (self.groupBy.categories.size() + 2) <= 256"
                          message: "the result would be too large: columns × (groupBy.categories + 2) must be at most 256; use several campaigns"
                          fieldPath: .groupBy
                        - rule: "!has(self.quantiles) || self.columns.exists(c, has(c.binEdges))"
                          message: "quantiles are estimated from bins: set binEdges for at least one column"
                          fieldPath: .quantiles
                      description: "The statistics to compute. Minimum and maximum are not offered: each would reveal one row."
                  x-kubernetes-validations:
                    - rule: "!has(self.evaluation) || self.type == 'Evaluation'"
                      message: evaluation requires type Evaluation
                      messageExpression: "'\"' + self.type + '\": evaluation requires type Evaluation'"
                      fieldPath: .evaluation
                    - rule: "!has(self.statistics) || self.type == 'Statistics'"
                      message: statistics requires type Statistics
                      messageExpression: "'\"' + self.type + '\": statistics requires type Statistics'"
                      fieldPath: .statistics
                    - rule: "!has(self.type) || self.type != 'Statistics' || has(self.statistics)"
                      message: type Statistics requires statistics
                      messageExpression: "'\"' + self.type + '\": type Statistics requires statistics'"
                      fieldPath: .type
                  description: What the campaign does. If unset, it trains. Immutable.
                modelRef:
                  type: object
                  properties:
                    name:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: "must be a name: lower-case letters, digits, - and ."
                          messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                      description: Name of the EdgeModel.
                  required:
                    - name
                  description: The EdgeModel to train or evaluate, in the same namespace. Required unless task.type is Statistics. Immutable.
                dataset:
                  type: string
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                      message: "must be a name: lower-case letters, digits, - and ."
                      messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                  description: Name of the data set in the DeviceProfiles. Immutable.
                rounds:
                  description: Number of rounds. A campaign that trains must set it, and you can change it while the campaign runs. With trainer.type Trees, each round adds a tree.
                  type: integer
                  minimum: 1
                  maximum: 100000
                suspend:
                  default: false
                  description: "If true, no new round starts, and the operator deletes the training pods once the current round has ended. Accepted updates are kept. Default: false."
                  type: boolean
                participants:
                  type: object
                  properties:
                    profiles:
                      minItems: 1
                      maxItems: 32
                      type: array
                      items:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            message: "must be a name: lower-case letters, digits, - and ."
                            messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                      x-kubernetes-list-type: set
                      description: DeviceProfiles in the same namespace whose nodes may participate. They define where the data set is.
                    nodeSelector:
                      description: Further restricts the nodes of the profiles.
                      type: object
                      properties:
                        matchLabels:
                          description: Labels that a node must have, with these values.
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')
                                message: "must be a label value: letters, digits, -, _ and ., or empty"
                                messageExpression: "'\"' + self + '\": must be a label value: letters, digits, -, _ and ., or empty'"
                          maxProperties: 64
                          x-kubernetes-validations:
                            - rule: self.all(key, size(key) <= 317 && key.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'))
                              message: every key must be a label key such as site or example.com/site
                        matchExpressions:
                          description: Requirements that a node must all meet.
                          maxItems: 32
                          type: array
                          items:
                            type: object
                            properties:
                              key:
                                type: string
                                maxLength: 317
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                                    message: must be a label key such as site or example.com/site
                                    messageExpression: "'\"' + self + '\": must be a label key such as site or example.com/site'"
                                description: Label key that the requirement applies to.
                              operator:
                                type: string
                                enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                                description: How the key is compared with the values.
                              values:
                                description: Values for In and NotIn; must be absent for Exists and DoesNotExist.
                                maxItems: 64
                                type: array
                                items:
                                  type: string
                                  maxLength: 63
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')
                                      message: "must be a label value: letters, digits, -, _ and ., or empty"
                                      messageExpression: "'\"' + self + '\": must be a label value: letters, digits, -, _ and ., or empty'"
                            required:
                              - key
                              - operator
                            x-kubernetes-validations:
                              - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                message: operators In and NotIn require values; Exists and DoesNotExist must have none
                      x-kubernetes-map-type: atomic
                    perRound:
                      description: "Maximum number of nodes that are chosen for each round. overProvision adds spare nodes to this number, and `selection` may add a slow node to test it again. With FedBuff, this is the maximum number of nodes that train at once. Default: every matching Ready node."
                      type: integer
                      minimum: 1
                      maximum: 10000
                    overProvision:
                      description: "Makes a round ask more nodes than it needs: perRound times this factor, rounded up. With 1.3 and perRound 10, a round asks 13 nodes and closes with the first 10 updates. If unset, the round waits for every node that it asked."
                      type: number
                      minimum: 1
                      maximum: 3
                    selection:
                      type: object
                      properties:
                        type:
                          default: Random
                          description: "Random: every node has the same chance. Utility: prefers nodes with many samples, a high loss and a short round time (Oort, Lai et al. 2021). Default: Random."
                          type: string
                          enum:
                            - Random
                            - Utility
                      x-kubernetes-map-type: atomic
                      description: How each round chooses its nodes. If this field is set, rounds skip the nodes that are expected to miss the deadline. Now and then, a round asks a skipped node again, to see whether it has become faster, unless its declared link is too slow. If this field is unset, the choice is random and includes slow nodes.
                    minCharge:
                      description: Minimum charge that a node on battery needs to take part in a round, such as 40%.
                      type: string
                      maxLength: 4
                      x-kubernetes-validations:
                        - rule: self.matches(r'^([1-9][0-9]?|100)%$')
                          message: must be a percentage from 1% to 100%
                          messageExpression: "'\"' + self + '\": must be a percentage from 1% to 100%'"
                    maxRefusals:
                      description: Once this many of a node's updates have been rejected, rounds stop choosing the node. In one round, at most ten rejections count against a node. Unlimited if unset.
                      type: integer
                      minimum: 1
                      maximum: 100
                    readmit:
                      minItems: 1
                      maxItems: 256
                      type: array
                      items:
                        type: object
                        properties:
                          node:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                message: "must be a name: lower-case letters, digits, - and ."
                                messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                            description: Name of the node.
                          refusals:
                            type: integer
                            minimum: 1
                            maximum: 1000000
                            description: Number of the node's rejections to ignore, usually its count in status.rejections.
                        required:
                          - node
                          - refusals
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - node
                      description: Lets nodes take part again that were excluded because they reached maxRefusals.
                    windows:
                      x-kubernetes-list-type: atomic
                      description: Time windows in which rounds may run. A round starts only if the window stays open long enough for the round's training and evaluation deadlines. If even the whole window is too short for that, a round may start in the first half of the window. Windows that touch or overlap count as one. If unset, rounds may run at any time.
                      minItems: 1
                      maxItems: 8
                      type: array
                      items:
                        type: object
                        properties:
                          schedule:
                            type: string
                            maxLength: 100
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(\s*([*?]|(0*([1-5]?[0-9]))(-(0*([1-5]?[0-9])))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*([1-5]?[0-9]))(-(0*([1-5]?[0-9])))?)(\/0*[1-9][0-9]*)?)*,?\s+([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(\/0*[1-9][0-9]*)?)*,?\s+([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(\/0*[1-9][0-9]*)?)*,?\s+([*?]|(0*([1-9]|1[0-2])|[Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][Rr]|[Aa][Pp][Rr]|[Mm][Aa][Yy]|[Jj][Uu][Nn]|[Jj][Uu][Ll]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc])(-(0*([1-9]|1[0-2])|[Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][Rr]|[Aa][Pp][Rr]|[Mm][Aa][Yy]|[Jj][Uu][Nn]|[Jj][Uu][Ll]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc]))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*([1-9]|1[0-2])|[Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][Rr]|[Aa][Pp][Rr]|[Mm][Aa][Yy]|[Jj][Uu][Nn]|[Jj][Uu][Ll]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc])(-(0*([1-9]|1[0-2])|[Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][Rr]|[Aa][Pp][Rr]|[Mm][Aa][Yy]|[Jj][Uu][Nn]|[Jj][Uu][Ll]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc]))?)(\/0*[1-9][0-9]*)?)*,?\s+([*?]|(0*([0-7])|[Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt])(-(0*([0-7])|[Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt]))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*([0-7])|[Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt])(-(0*([0-7])|[Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt]))?)(\/0*[1-9][0-9]*)?)*,?\s*|@(yearly|annually|monthly|weekly|daily|midnight|hourly|every (([0-9]+([.][0-9]*)?|[.][0-9]+)(h|m|s|ms|us|µs|ns))+))$')
                                message: 'must be a schedule of five fields: minute, hour, day of month, month, day of week, such as "0 2 * * *" for 02:00 daily. Or @hourly, @daily, @weekly, @monthly, @yearly or "@every 1h30m"'
                                messageExpression: "'\"' + self + '\": must be a schedule of five fields: minute, hour, day of month, month, day of week, such as \"0 2 * * *\" for 02:00 daily. Or @hourly, @daily, @weekly, @monthly, @yearly or \"@every 1h30m\"'"
                            description: "When the window opens, in CronJob syntax: five fields, or a descriptor such as @daily."
                          durationSeconds:
                            type: integer
                            minimum: 60
                            maximum: 604800
                            description: How long it stays open.
                          timeZone:
                            default: UTC
                            description: "IANA time zone of the schedule, such as Europe/Vienna. Default: UTC."
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[A-Za-z][A-Za-z0-9_+-]*(\/[A-Za-z0-9_+-]+)*$')
                                message: must be an IANA time zone name, such as Europe/Berlin
                                messageExpression: "'\"' + self + '\": must be an IANA time zone name, such as Europe/Berlin'"
                        required:
                          - schedule
                          - durationSeconds
                  required:
                    - profiles
                  x-kubernetes-validations:
                    - rule: "!has(self.overProvision) || has(self.perRound)"
                      message: overProvision requires perRound, the number of updates that closes a round
                      fieldPath: .overProvision
                    - rule: "!has(self.readmit) || has(self.maxRefusals)"
                      message: readmit has no effect without maxRefusals; remove it
                      fieldPath: .readmit
                  description: Selects the participating nodes.
                evaluators:
                  type: object
                  properties:
                    profiles:
                      minItems: 1
                      maxItems: 32
                      type: array
                      items:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            message: "must be a name: lower-case letters, digits, - and ."
                            messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                      x-kubernetes-list-type: set
                      description: DeviceProfiles in the same namespace that select the evaluators. These nodes and sites never train in this campaign, even if participants.profiles selects them too.
                    dataset:
                      description: "The data set on which the evaluators score the model, as named in their DeviceProfiles. It must not have a PrivacyBudget. Default: spec.dataset."
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: "must be a name: lower-case letters, digits, - and ."
                          messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                    chooseRound:
                      description: If true, the evaluators' metrics decide when spec.until stops the campaign, and which round is the best. Otherwise, the metrics on the participants' held-out samples decide.
                      type: boolean
                    mustImprove:
                      description: If true, a round is published only if it beats the version that the campaign started from. Both are scored on the evaluators' data by until.metric, or by loss if spec.until is unset. If either score is missing, the round is not published.
                      type: boolean
                    unprotected:
                      description: Must be true if spec.privacy is set. With it, you acknowledge that spec.privacy does not protect the evaluators' data.
                      type: boolean
                  required:
                    - profiles
                  description: Nodes that never train. They score each round's model on all their rows.
                completion:
                  description: When a round is complete.
                  default: {}
                  type: object
                  properties:
                    minUpdates:
                      description: "The quorum: the number of accepted updates that a round needs by its deadline. A round starts only if at least this many nodes are eligible. Default: a majority of the matching nodes, or of participants.perRound if that is less, and at least what the strategy and masks need. Nodes that are offline or cannot read their data count as missing."
                      type: integer
                      minimum: 1
                      maximum: 10000
                    deadlineSeconds:
                      default: 600
                      description: "Seconds after which a round closes with the updates received so far. Each attempt at the round gets this time anew. Default: 600."
                      type: integer
                      minimum: 1
                      maximum: 604800
                    offlineSeconds:
                      description: "A round that has its quorum stops waiting for a node that has been silent for this many seconds. If that node's update still arrives, lateUpdates decides whether it counts. An edit of this field also applies to the open round. Set 604800 to wait until the deadline, so that nodes can train offline. Default: 60, except with a Nodes guarantee, which always waits."
                      type: integer
                      minimum: 30
                      maximum: 604800
                    maxAttempts:
                      default: 3
                      description: "Number of attempts that a round gets to reach its quorum. After that, the campaign fails with QuorumNotReached. Accepted updates carry over to the next attempt. If the last attempt has ended but late updates then fill the quorum, the round gets one extra attempt to merge them. Default: 3."
                      type: integer
                      minimum: 1
                      maximum: 100
                startDeadlineSeconds:
                  default: 3600
                  description: "Seconds that a round may wait for enough eligible nodes. After that, the campaign fails with StartDeadlineExceeded. The clock stops while the round waits for a time window, for a node's daily data allowance, or for batteries to charge. Default: 3600."
                  type: integer
                  minimum: 1
                  maximum: 2592000
                activeDeadlineSeconds:
                  description: Seconds from creation until the campaign fails with DeadlineExceeded. Unlimited if unset.
                  type: integer
                  minimum: 1
                  maximum: 31536000
                maxOfflineSeconds:
                  default: 86400
                  description: "Seconds that a node may be unreachable before the operator gives up on its training pod. Until then, the pod is not evicted and its token stays valid. Changes apply only to new pods. Default: 86400."
                  type: integer
                  minimum: 60
                  maximum: 2592000
                trainer:
                  type: object
                  properties:
                    type:
                      default: Builtin
                      description: "Builtin: Tributary compiles and trains the ONNX model. Container: your own program trains, in a second container of each training pod. Trees: Tributary grows gradient-boosted trees on a table. The trees take only their inputs and output from the EdgeModel's file. Default: Builtin."
                      type: string
                      enum:
                        - Builtin
                        - Container
                        - Trees
                    container:
                      type: object
                      properties:
                        image:
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches(r'^[A-Za-z0-9][A-Za-z0-9._:/@-]*$')
                              message: must be an image reference, such as registry.example/trainer:1.4
                              messageExpression: "'\"' + self + '\": must be an image reference, such as registry.example/trainer:1.4'"
                          description: Container image. The Helm chart's trainers.allowed must list it for this namespace.
                        imagePullPolicy:
                          default: IfNotPresent
                          description: "When the kubelet pulls the image. With Always, the trainer cannot restart while offline. Default: IfNotPresent."
                          type: string
                          enum:
                            - Always
                            - IfNotPresent
                            - Never
                        command:
                          description: "Program and arguments, run without a shell or variable expansion. The Helm chart's trainers.allowed must permit them. Default: the image's entrypoint and arguments."
                          minItems: 1
                          maxItems: 64
                          type: array
                          items:
                            type: string
                            maxLength: 4096
                          x-kubernetes-list-type: atomic
                        config:
                          description: Settings that the trainer receives with each task. Values are strings, so quote numbers.
                          type: object
                          additionalProperties:
                            type: string
                            maxLength: 4096
                          maxProperties: 64
                        metrics:
                          default:
                            - name: loss
                          description: "The trainer's metrics that may leave the nodes; no others are forwarded. Default: loss."
                          maxItems: 32
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                minLength: 1
                                maxLength: 128
                                description: The name under which the trainer reports the metric, such as eval_acc. If the name has spaces or brackets, also set reportAs.
                              reportAs:
                                description: "The name under which Tributary shows the metric in the status and in published versions. Use this name in until.metric too. Choose a built-in name, such as accuracy, or your own. Several entries may have the same reportAs: for example, both train_loss and eval_loss can be shown as loss. If one report has both values, Tributary uses the one that comes first in `metrics`. Default: the value of `name`."
                                type: string
                                maxLength: 63
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^[A-Za-z][A-Za-z0-9_./@-]*$')
                                    message: "must be a metric name: a letter, then letters, digits, _, ., /, @ and -"
                                    messageExpression: "'\"' + self + '\": must be a metric name: a letter, then letters, digits, _, ., /, @ and -'"
                              scale:
                                description: "Multiplies the reported value: 0.01 turns a percentage into a fraction. Default: 1."
                                type: number
                                minimum: 0
                                exclusiveMinimum: true
                                maximum: 1000000000000
                              better:
                                description: Whether higher or lower values are better. Required if until.metric names this metric, unless it is a built-in metric such as accuracy.
                                type: string
                                enum:
                                  - Higher
                                  - Lower
                            required:
                              - name
                            x-kubernetes-validations:
                              - rule: has(self.reportAs) || (size(self.name) <= 63 && self.name.matches(r'^[A-Za-z][A-Za-z0-9_./@-]*$'))
                                message: "cannot be shown as it is: set reportAs to a letter, then at most 62 letters, digits, _, ., /, @ and -"
                                messageExpression: "'\"' + self.name + '\": cannot be shown as it is: set reportAs to a letter, then at most 62 letters, digits, _, ., /, @ and -'"
                                fieldPath: .name
                              - rule: "!has(self.better) || !((has(self.reportAs) && self.reportAs in ['loss', 'accuracy', 'meanAbsoluteError', 'meanSquaredError', 'balancedAccuracy', 'macroF1', 'auc', 'averagePrecision', 'meanIoU', 'dice', 'rootMeanSquaredError', 'r2']) || (!has(self.reportAs) && self.name in ['loss', 'accuracy', 'meanAbsoluteError', 'meanSquaredError', 'balancedAccuracy', 'macroF1', 'auc', 'averagePrecision', 'meanIoU', 'dice', 'rootMeanSquaredError', 'r2']))"
                                message: "Tributary's own metrics already have a direction: remove better"
                                fieldPath: .better
                          x-kubernetes-list-type: atomic
                        runningState:
                          default:
                            - "*.running_mean"
                            - "*.running_var"
                          description: "Names of tensors that hold running statistics, with * as a wildcard. The hub only averages these tensors, without compression or a server optimizer. Tensors that the model's file marks as buffers need not be listed. Default: *.running_mean and *.running_var."
                          maxItems: 64
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                          x-kubernetes-list-type: atomic
                        startTimeoutSeconds:
                          default: 300
                          description: "Seconds that a node waits for the trainer to start and ask for its next task. After that, the node fails the round. Raise the value if your trainer loads slowly. The wait is capped at 80% of the round's deadline. Default: 300."
                          type: integer
                          minimum: 1
                          maximum: 86400
                        taskTimeoutSeconds:
                          description: "Seconds that the trainer may work without sending progress or a result. After that, the node fails the round, and the training pod is replaced. Default: 1.5 times the round's deadline, or 10 times the deadline if late updates count."
                          type: integer
                          minimum: 1
                          maximum: 2000000
                        resources:
                          description: Resources of the trainer's container, such as a GPU. The default requests 250m CPU and 256Mi of memory, and limits memory to 2Gi. Your value replaces the whole default, so include a memory limit. For Tributary's own container, use template.resources.
                          default:
                            requests:
                              cpu: 250m
                              memory: 256Mi
                            limits:
                              memory: 2Gi
                          type: object
                          properties:
                            requests:
                              description: "Guaranteed resources, such as cpu: 500m, memory: 256Mi."
                              type: object
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                                pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                              maxProperties: 16
                              x-kubernetes-validations:
                                - rule: self.all(name, name in ['cpu', 'memory', 'ephemeral-storage'] || name.contains('/'))
                                  message: a resource must be cpu, memory, ephemeral-storage or a qualified name such as nvidia.com/gpu
                            limits:
                              description: Maximum resources allowed.
                              type: object
                              additionalProperties:
                                x-kubernetes-int-or-string: true
                                pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                              maxProperties: 16
                              x-kubernetes-validations:
                                - rule: self.all(name, name in ['cpu', 'memory', 'ephemeral-storage'] || name.contains('/'))
                                  message: a resource must be cpu, memory, ephemeral-storage or a qualified name such as nvidia.com/gpu
                          x-kubernetes-map-type: atomic
                          x-kubernetes-validations:
                            - rule: "!(has(self.requests) && 'cpu' in self.requests && isQuantity(string(self.requests['cpu'])) && has(self.limits) && 'cpu' in self.limits && isQuantity(string(self.limits['cpu']))) || quantity(string(self.requests['cpu'])).compareTo(quantity(string(self.limits['cpu']))) <= 0"
                              message: requests.cpu must not exceed limits.cpu
                              fieldPath: .requests
                            - rule: "!(has(self.requests) && 'memory' in self.requests && isQuantity(string(self.requests['memory'])) && has(self.limits) && 'memory' in self.limits && isQuantity(string(self.limits['memory']))) || quantity(string(self.requests['memory'])).compareTo(quantity(string(self.limits['memory']))) <= 0"
                              message: requests.memory must not exceed limits.memory
                              fieldPath: .requests
                        supplementalGroups:
                          description: Extra group IDs of the pod, such as 44 (video) on a Jetson. The Helm chart's trainers.allowed must permit them.
                          minItems: 1
                          maxItems: 16
                          type: array
                          items:
                            type: integer
                            minimum: 1
                            maximum: 2147483647
                          x-kubernetes-list-type: set
                      required:
                        - image
                      description: Settings for type Container.
                    trees:
                      type: object
                      properties:
                        depth:
                          default: 4
                          description: "Maximum depth of a tree. Each level doubles the size of the histograms that nodes send. Default: 4."
                          type: integer
                          minimum: 1
                          maximum: 8
                        learningRate:
                          default: 0.2
                          description: "Factor that scales each new tree's output. Default: 0.2."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1
                        bins:
                          default: 64
                          description: "Maximum number of bins per numeric column. Default: 64."
                          type: integer
                          minimum: 2
                          maximum: 256
                        minLeafRows:
                          default: 20
                          description: "Minimum number of rows in a leaf or a bin, counted over all nodes of a round. If rows have weights, a very light row (below a quarter of the mean weight) counts only as a fraction of a row. Default: 20."
                          type: integer
                          minimum: 2
                          maximum: 1000000000
                        l2:
                          default: 1
                          description: "L2 penalty on the leaves, like XGBoost's lambda. Default: 1."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1000000000
                          x-kubernetes-validations:
                            - rule: self >= 0.001
                              message: must be at least 0.001
                        histograms:
                          default: Masked
                          description: "How nodes send their histograms, which are the per-bin sums that trees are grown from. Masked: the hub sees only the total of each group of nodes. Plain: the hub and edge controllers see each node's histograms, and can rebuild many of the node's rows to the precision of the bins. A campaign with zones, or with only two nodes, needs Plain. Default: Masked."
                          type: string
                          enum:
                            - Masked
                            - Plain
                        minMembers:
                          default: 3
                          description: "Minimum number of nodes that mask their histograms together. A group has at most 32 nodes. Default: 3."
                          type: integer
                          minimum: 3
                          maximum: 32
                      x-kubernetes-validations:
                        - rule: self.histograms == 'Masked' || self.minMembers == 3
                          message: "plain histograms have no groups: remove minMembers"
                          fieldPath: .minMembers
                      description: Settings for type Trees. Each round adds one tree. With three or more classes, it adds one tree per class.
                  x-kubernetes-validations:
                    - rule: "!has(self.container) || self.type == 'Container'"
                      message: container requires type Container
                      messageExpression: "'\"' + self.type + '\": container requires type Container'"
                      fieldPath: .container
                    - rule: "!has(self.trees) || self.type == 'Trees'"
                      message: trees requires type Trees
                      messageExpression: "'\"' + self.type + '\": trees requires type Trees'"
                      fieldPath: .trees
                    - rule: "!has(self.type) || self.type != 'Container' || has(self.container)"
                      message: type Container requires container
                      messageExpression: "'\"' + self.type + '\": type Container requires container'"
                      fieldPath: .type
                  description: What trains and evaluates on the nodes. If unset, the built-in engine. Immutable.
                training:
                  type: object
                  properties:
                    loss:
                      type: object
                      properties:
                        type:
                          type: string
                          enum:
                            - SoftmaxCrossEntropy
                            - BinaryCrossEntropy
                            - MeanSquaredError
                            - Huber
                            - Model
                          description: "SoftmaxCrossEntropy: one integer class per sample; the model outputs logits or their Softmax. BinaryCrossEntropy: labels 0 or 1; the model outputs logits or their Sigmoid. MeanSquaredError and Huber: float labels with the shape of the output. Model: the model outputs its own loss per sample; labels, if any, are further inputs."
                        huber:
                          description: Settings for type Huber.
                          type: object
                          properties:
                            delta:
                              default: 1
                              description: "Residual above which the loss is linear. Default: 1."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000
                        model:
                          description: Settings for type Model.
                          type: object
                          properties:
                            output:
                              description: "The output with one loss per sample. Default: the output named loss, or the only output."
                              type: string
                              minLength: 1
                              maxLength: 512
                            labels:
                              description: "Names of the model's inputs that receive the labels, in the order of the label columns. Default: the inputs that only the loss uses."
                              maxItems: 16
                              type: array
                              items:
                                type: string
                                minLength: 1
                                maxLength: 512
                              x-kubernetes-list-type: atomic
                      required:
                        - type
                      x-kubernetes-validations:
                        - rule: "!has(self.huber) || self.type == 'Huber'"
                          message: huber requires type Huber
                          messageExpression: "'\"' + self.type + '\": huber requires type Huber'"
                          fieldPath: .huber
                        - rule: "!has(self.model) || self.type == 'Model'"
                          message: model requires type Model
                          messageExpression: "'\"' + self.type + '\": model requires type Model'"
                          fieldPath: .model
                      description: "Loss function, averaged over the samples of a batch. Default: SoftmaxCrossEntropy if the EdgeModel's output has classes or below, and MeanSquaredError if it has a scale, reconstruct or holds: Values. For other outputs, a campaign that trains without a container trainer must set it."
                    optimizer:
                      description: Optimizer for local training. Its state is reset each round and never leaves the node.
                      default: {}
                      type: object
                      properties:
                        type:
                          default: SGD
                          description: "SGD, Adam (Kingma and Ba 2015), AdamW (Loshchilov and Hutter 2019), Adagrad (Duchi et al. 2011) and RMSProp follow torch.optim; Yogi: Zaheer et al. 2018. Default: SGD."
                          type: string
                          enum:
                            - SGD
                            - Adam
                            - AdamW
                            - Adagrad
                            - RMSProp
                            - Yogi
                        learningRate:
                          description: "Step size. Default: 0.01."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1000
                        sgd:
                          description: Settings for type SGD.
                          type: object
                          properties:
                            momentum:
                              default: 0
                              description: "Momentum; 0 is plain SGD. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            nesterov:
                              default: false
                              description: "Enables Nesterov momentum. Default: false."
                              type: boolean
                            weightDecay:
                              default: 0
                              description: "L2 penalty added to the gradient. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                          x-kubernetes-validations:
                            - rule: "!self.nesterov || self.momentum > 0.0"
                              message: nesterov needs a momentum above 0
                              fieldPath: .nesterov
                        adam:
                          description: Settings for type Adam.
                          type: object
                          properties:
                            beta1:
                              default: 0.9
                              description: "Decay of the first moment. Default: 0.9."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            beta2:
                              default: 0.999
                              description: "Decay of the second moment. Default: 0.999."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            epsilon:
                              default: 1.0e-8
                              description: "Added to the denominator. Default: 1e-8."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                            weightDecay:
                              default: 0
                              description: "L2 penalty added to the gradient. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                        adamW:
                          description: Settings for type AdamW.
                          type: object
                          properties:
                            beta1:
                              default: 0.9
                              description: "Decay of the first moment. Default: 0.9."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            beta2:
                              default: 0.999
                              description: "Decay of the second moment. Default: 0.999."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            epsilon:
                              default: 1.0e-8
                              description: "Added to the denominator. Default: 1e-8."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                            weightDecay:
                              default: 0.01
                              description: "Decoupled: each step multiplies a parameter by 1 - learningRate * weightDecay. Default: 0.01."
                              type: number
                              minimum: 0
                              maximum: 1
                        adagrad:
                          description: Settings for type Adagrad.
                          type: object
                          properties:
                            epsilon:
                              default: 1.0e-10
                              description: "Added to the denominator. Default: 1e-10."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                            initialAccumulator:
                              default: 0
                              description: "Initial value of the sum of squared gradients. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1000000
                            weightDecay:
                              default: 0
                              description: "L2 penalty added to the gradient. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                        rmsProp:
                          description: Settings for type RMSProp.
                          type: object
                          properties:
                            alpha:
                              default: 0.99
                              description: "Decay of the moving average of squared gradients. Default: 0.99."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            epsilon:
                              default: 1.0e-8
                              description: "Added to the denominator. Default: 1e-8."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                            momentum:
                              default: 0
                              description: "Momentum. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            centered:
                              default: false
                              description: "Divides by the standard deviation of the gradient, not by its root mean square. Default: false."
                              type: boolean
                            weightDecay:
                              default: 0
                              description: "L2 penalty added to the gradient. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                        yogi:
                          description: Settings for type Yogi.
                          type: object
                          properties:
                            beta1:
                              default: 0.9
                              description: "Decay of the first moment. Default: 0.9."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            beta2:
                              default: 0.999
                              description: "Decay of the second moment. Default: 0.999."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            epsilon:
                              default: 0.001
                              description: "Added to the denominator. Default: 0.001."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                            initialAccumulator:
                              default: 0.000001
                              description: "Initial value of the second moment. Default: 0.000001."
                              type: number
                              minimum: 0
                              maximum: 1000000
                            weightDecay:
                              default: 0
                              description: "L2 penalty added to the gradient. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                      x-kubernetes-validations:
                        - rule: "!has(self.sgd) || self.type == 'SGD'"
                          message: sgd requires type SGD
                          messageExpression: "'\"' + self.type + '\": sgd requires type SGD'"
                          fieldPath: .sgd
                        - rule: "!has(self.adam) || self.type == 'Adam'"
                          message: adam requires type Adam
                          messageExpression: "'\"' + self.type + '\": adam requires type Adam'"
                          fieldPath: .adam
                        - rule: "!has(self.adamW) || self.type == 'AdamW'"
                          message: adamW requires type AdamW
                          messageExpression: "'\"' + self.type + '\": adamW requires type AdamW'"
                          fieldPath: .adamW
                        - rule: "!has(self.adagrad) || self.type == 'Adagrad'"
                          message: adagrad requires type Adagrad
                          messageExpression: "'\"' + self.type + '\": adagrad requires type Adagrad'"
                          fieldPath: .adagrad
                        - rule: "!has(self.rmsProp) || self.type == 'RMSProp'"
                          message: rmsProp requires type RMSProp
                          messageExpression: "'\"' + self.type + '\": rmsProp requires type RMSProp'"
                          fieldPath: .rmsProp
                        - rule: "!has(self.yogi) || self.type == 'Yogi'"
                          message: yogi requires type Yogi
                          messageExpression: "'\"' + self.type + '\": yogi requires type Yogi'"
                          fieldPath: .yogi
                    schedule:
                      description: Changes optimizer.learningRate from round to round. Cosine and Linear spread their decay over spec.rounds. The learning rate does not change within a round.
                      default: {}
                      type: object
                      properties:
                        type:
                          default: Constant
                          description: "Shape of the decay. Cosine follows Loshchilov and Hutter 2017. Default: Constant."
                          type: string
                          enum:
                            - Constant
                            - Step
                            - Exponential
                            - Cosine
                            - Linear
                        warmupRounds:
                          default: 0
                          description: "Number of initial rounds in which the learning rate increases linearly. Default: 0."
                          type: integer
                          minimum: 0
                          maximum: 100000
                        step:
                          description: Settings for type Step.
                          type: object
                          properties:
                            everyRounds:
                              type: integer
                              minimum: 1
                              maximum: 100000
                              description: Number of rounds between decays.
                            factor:
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                              description: Multiplier applied to the learning rate at each decay.
                          required:
                            - everyRounds
                            - factor
                        exponential:
                          description: Settings for type Exponential.
                          type: object
                          properties:
                            factor:
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                              description: Multiplier applied to the learning rate after each round.
                          required:
                            - factor
                        cosine:
                          description: Settings for type Cosine.
                          type: object
                          properties:
                            minimumFactor:
                              default: 0
                              description: "Where the decay ends, as a fraction of optimizer.learningRate. With 0.1, the learning rate of the last round is slightly above a tenth of optimizer.learningRate. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                        linear:
                          description: Settings for type Linear.
                          type: object
                          properties:
                            minimumFactor:
                              default: 0
                              description: "Where the decay ends, as a fraction of optimizer.learningRate. With 0.1, the learning rate of the last round is slightly above a tenth of optimizer.learningRate. Default: 0."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                      x-kubernetes-validations:
                        - rule: "!has(self.step) || self.type == 'Step'"
                          message: step requires type Step
                          messageExpression: "'\"' + self.type + '\": step requires type Step'"
                          fieldPath: .step
                        - rule: "!has(self.exponential) || self.type == 'Exponential'"
                          message: exponential requires type Exponential
                          messageExpression: "'\"' + self.type + '\": exponential requires type Exponential'"
                          fieldPath: .exponential
                        - rule: "!has(self.cosine) || self.type == 'Cosine'"
                          message: cosine requires type Cosine
                          messageExpression: "'\"' + self.type + '\": cosine requires type Cosine'"
                          fieldPath: .cosine
                        - rule: "!has(self.linear) || self.type == 'Linear'"
                          message: linear requires type Linear
                          messageExpression: "'\"' + self.type + '\": linear requires type Linear'"
                          fieldPath: .linear
                        - rule: "!has(self.type) || self.type != 'Step' || has(self.step)"
                          message: type Step requires step
                          messageExpression: "'\"' + self.type + '\": type Step requires step'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'Exponential' || has(self.exponential)"
                          message: type Exponential requires exponential
                          messageExpression: "'\"' + self.type + '\": type Exponential requires exponential'"
                          fieldPath: .type
                    epochs:
                      description: "Number of passes over a node's training samples in each round. With a privacy guarantee of type Rows, one pass is 1 / samplingRate steps. Default: 1."
                      type: integer
                      minimum: 1
                      maximum: 1000
                    classWeights:
                      description: "How samples are weighted by their class. Equal (the default): all samples weigh the same. Balanced: every class gets the same total weight, so that rare classes are learned too. SquareRoot: uses the square roots of the Balanced weights, and so loses less overall accuracy. The EdgeModel's outputs must declare the classes. Nodes report their class counts before the first round."
                      type: string
                      enum:
                        - Equal
                        - Balanced
                        - SquareRoot
                    storeClassWeights:
                      description: Training with `classWeights` inflates the scores of rare classes. By default, each version stores a weight per class that measures this inflation, so that its probabilities are real ones. The predicted class does not change. The stored weights reveal each class's share of the data. With false, versions store none. With true, nodes also compute `auc`, and so send histograms of their held-out samples' scores.
                      type: boolean
                    augmentation:
                      type: object
                      properties:
                        horizontalFlip:
                          description: Mirrors half of the images, and their label masks.
                          type: boolean
                        randomCropPixels:
                          description: "Images: shifts the crop by up to this many pixels in each direction. Where the crop leaves the image, the image's edge pixels are repeated."
                          type: integer
                          minimum: 1
                          maximum: 256
                        brightness:
                          description: "Images: varies the brightness. For example, 0.2 multiplies the pixels by 0.8 to 1.2."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1
                        contrast:
                          description: "Images: varies the contrast. For example, 0.2 multiplies each pixel's distance from the mean gray by 0.8 to 1.2."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1
                        shiftSeconds:
                          description: "Audio: shifts the recording by up to this time in either direction. Silence fills the gap."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 86400
                        gainDecibels:
                          description: "Audio: raises or lowers the volume by up to this many decibels."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 40
                      description: "Random changes to the training samples, drawn with training.seed. They apply before normalization, in this order: flip, crop, brightness and contrast for images, or shift and gain for audio. Evaluation uses unchanged samples. With any change other than horizontalFlip, training cannot cache the output of the model's frozen first layers (its backbone)."
                    gradientClipping:
                      type: object
                      properties:
                        type:
                          type: string
                          enum:
                            - Norm
                            - Value
                          description: "Norm: rescales all gradients by their global norm. Value: clamps each element."
                        maximum:
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1000000000
                          description: Maximum norm, or maximum absolute value of an element.
                      required:
                        - type
                        - maximum
                      description: "Clips the gradient of each step, so that a few absurd readings cannot spoil the model. A maximum of 1e9 turns it off. Default: Norm 5 for classes and for scaled labels, but none for images, audio, adapters or a Rows guarantee. With SGD and unscaled inputs, the default maximum is at least 0.05 / learningRate."
                    output:
                      description: The model output to train and evaluate. Optional if the model has only one. Parameters that do not affect this output are not trained. Published versions keep all outputs. With loss.type Model, this field names the output that the metrics are computed from.
                      type: string
                      minLength: 1
                      maxLength: 512
                    frozenParameters:
                      description: Parameters that are not trained. Each entry is the name of an ONNX initializer, a parameter's name in your framework, or a pattern with * as a wildcard, such as body.* for a layer.
                      minItems: 1
                      maxItems: 256
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                      x-kubernetes-list-type: set
                    adapters:
                      type: object
                      properties:
                        type:
                          type: string
                          enum:
                            - LoRA
                          description: "LoRA: adds the product of two low-rank matrices to a frozen weight."
                        rank:
                          default: 8
                          description: "Rank of the adapter matrices. Update size grows with the rank. Default: 8."
                          type: integer
                          minimum: 1
                          maximum: 256
                        alpha:
                          description: "The product of the adapter matrices is scaled by alpha / rank. Default: rank."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1000000
                        targets:
                          description: "Weights that get an adapter: names, or patterns in which * matches any characters, such as *.query.*. Default: all weights of MatMul, Gemm and 1×1 Conv."
                          minItems: 1
                          maxItems: 256
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                          x-kubernetes-list-type: set
                        alsoTrain:
                          description: Parameters that are trained in full, such as classifier.* for a new last layer. They get no adapter.
                          minItems: 1
                          maxItems: 256
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                          x-kubernetes-list-type: set
                        baseWeights:
                          default: Float32
                          description: "Precision in which nodes download and store the frozen matrices. Int8 needs a quarter of the bytes. Published versions keep the exact weights. Default: Float32."
                          type: string
                          enum:
                            - Float32
                            - Int8
                      required:
                        - type
                      description: Fine-tunes a large model by training and transferring only small adapters. Nodes download the base weights once; published versions have the adapters merged in.
                    memoryLimit:
                      description: Memory that training may use, such as 64Mi. The samples and the process itself need memory on top of this. To meet the limit, the hub may compile slower training graphs, for example ones that recompute activations or split the batch. A model that still does not fit is rejected.
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                    batchSize:
                      description: "Samples per optimizer step. With privacy.guarantee.rows.samplingRate, batches vary in size, and each step divides the sum of its gradients by batchSize. In that case, set batchSize to the expected size of a batch: 150 if samplingRate is 0.15 and an average node has 1,000 training samples (or groups). Default: 32."
                      type: integer
                      minimum: 1
                      maximum: 65536
                    threads:
                      default: 1
                      description: "CPU threads per training pod. Request as many CPUs in template.resources. More threads help most if a training step takes a millisecond or more. They help less if gradientClipping is set, if memory is short, or if a model for tables trains BatchNormalization. Results are bit-identical for the same thread count and processor type, but differ between x64 and ARM64. Default: 1."
                      type: integer
                      minimum: 1
                      maximum: 64
                    device:
                      description: "Accelerator to train on. GPU: nodes without a working GPU fail. Auto: each node benchmarks both and uses the faster. Request a GPU with template.resources and template.runtimeClassName. Default: CPU."
                      type: string
                      enum:
                        - CPU
                        - GPU
                        - Auto
                    seed:
                      default: 0
                      description: "Seed for the campaign's random choices: the selection of participants, shuffling, dropout and the Random split. Default: 0."
                      type: integer
                      minimum: 0
                      maximum: 2147483647
                  x-kubernetes-validations:
                    - rule: "!has(self.adapters) || !has(self.frozenParameters)"
                      message: "adapters freeze everything except adapters.alsoTrain: remove frozenParameters"
                      fieldPath: .frozenParameters
                  description: Settings for training on the nodes. A container trainer receives only loss, optimizer, epochs, batchSize, seed and the round's learning rate. A Flower app or NVFlare client keeps its own value for each that you leave out. With task.type Evaluation, you may set only loss, output, batchSize, threads and seed. Immutable.
                evaluation:
                  description: "Federated evaluation: each node evaluates the merged model on its local held-out samples. Immutable."
                  default: {}
                  type: object
                  properties:
                    holdoutFraction:
                      default: 0.2
                      description: "Fraction of each node's samples held out from training, to evaluate the merged model after each round. Default: 0.2."
                      type: number
                      minimum: 0
                      exclusiveMinimum: true
                      maximum: 1
                      exclusiveMaximum: true
                    split:
                      description: "Which rows are held out. Tail: the last rows, or the newest if there is a time column. Time series need this split. Random: rows drawn with the seed. Stratified: like Random, but the same fraction of each class. Stratified needs one class label per sample. Random and Stratified do not work with windows or forecasts. Groups: whole groups, such as patients, drawn with the seed. Groups needs the data set's groupBy. Default: Tail for times, windows, forecasts and growing data; Groups for other data with groupBy; otherwise Stratified if the EdgeModel lists classes, or Random. With a Rows guarantee, the default is Random. docs/kinds/deviceprofile.md#held-out-samples compares the splits."
                      type: string
                      enum:
                        - Tail
                        - Random
                        - Stratified
                        - Groups
                    metrics:
                      description: "Metrics to compute, in addition to until.metric. docs/kinds/federatedround.md#metrics defines them. Default: all that suit the model, except auc and averagePrecision. With a container trainer, the hub computes these metrics from counts and sums that your trainer must send. Those counts and sums leave the node only if this field is set."
                      minItems: 1
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        enum:
                          - loss
                          - accuracy
                          - meanAbsoluteError
                          - meanSquaredError
                          - balancedAccuracy
                          - macroF1
                          - auc
                          - averagePrecision
                          - meanIoU
                          - dice
                          - rootMeanSquaredError
                          - r2
                      x-kubernetes-list-type: set
                    deadlineSeconds:
                      default: 120
                      description: "Seconds that a round waits for evaluations after merging. Later evaluations do not count. Default: 120."
                      type: integer
                      minimum: 1
                      maximum: 86400
                aggregation:
                  description: How updates are merged. Immutable.
                  default: {}
                  type: object
                  properties:
                    strategy:
                      description: Aggregation strategy; docs/reference/api.md explains how to choose one.
                      default: {}
                      type: object
                      properties:
                        type:
                          default: FedAvg
                          description: "FedAvg: mean of the updates weighted by training samples (McMahan et al. 2017). FedAvgM, FedAdagrad, FedAdam, FedYogi: a server optimizer applied to the weighted mean. FedProx, Scaffold, FedNova, QFedAvg, FedDyn: for heterogeneous (non-IID) data. FedBuff: asynchronous, does not wait for slow nodes. Median, TrimmedMean, Krum, MultiKrum, Bulyan, GeometricMedian, NormClipping: robust to malicious or faulty participants. Default: FedAvg."
                          type: string
                          enum:
                            - FedAvg
                            - FedAvgM
                            - FedAdagrad
                            - FedAdam
                            - FedYogi
                            - FedProx
                            - Scaffold
                            - FedNova
                            - QFedAvg
                            - FedDyn
                            - FedBuff
                            - Median
                            - TrimmedMean
                            - Krum
                            - MultiKrum
                            - Bulyan
                            - GeometricMedian
                            - NormClipping
                        fedAvgM:
                          description: Settings for type FedAvgM.
                          type: object
                          properties:
                            serverLearningRate:
                              default: 1
                              description: "Learning rate of the server optimizer. Default: 1."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000
                            serverMomentum:
                              default: 0.9
                              description: "Momentum of the server optimizer. Default: 0.9."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                        fedAdagrad:
                          description: Settings for type FedAdagrad.
                          type: object
                          properties:
                            serverLearningRate:
                              default: 0.1
                              description: "Learning rate of the server optimizer. Default: 0.1."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000
                            tau:
                              default: 0.001
                              description: "Added to the denominator for stability. Larger values reduce adaptivity. Default: 0.001."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                        fedAdam:
                          description: Settings for type FedAdam.
                          type: object
                          properties:
                            serverLearningRate:
                              default: 0.1
                              description: "Learning rate of the server optimizer. Default: 0.1."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000
                            beta1:
                              default: 0.9
                              description: "Decay rate of the first moment. Default: 0.9."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            beta2:
                              default: 0.99
                              description: "Decay rate of the second moment. Default: 0.99."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            tau:
                              default: 0.001
                              description: "Added to the denominator for stability. Larger values reduce adaptivity. Default: 0.001."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                        fedYogi:
                          description: Settings for type FedYogi.
                          type: object
                          properties:
                            serverLearningRate:
                              default: 0.01
                              description: "Learning rate of the server optimizer. Default: 0.01."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000
                            beta1:
                              default: 0.9
                              description: "Decay rate of the first moment. Default: 0.9."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            beta2:
                              default: 0.99
                              description: "Decay rate of the second moment. Default: 0.99."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                            tau:
                              default: 0.001
                              description: "Added to the denominator for stability. Larger values reduce adaptivity. Default: 0.001."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                        fedProx:
                          description: Settings for type FedProx.
                          type: object
                          properties:
                            mu:
                              type: number
                              minimum: 0
                              maximum: 1000000
                              description: Weight of the proximal term in a node's loss.
                          required:
                            - mu
                        scaffold:
                          description: Settings for type Scaffold.
                          type: object
                          properties:
                            serverLearningRate:
                              default: 1
                              description: "Learning rate of the server optimizer. Default: 1."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000
                        qFedAvg:
                          description: Settings for type QFedAvg.
                          type: object
                          properties:
                            q:
                              type: number
                              minimum: 0
                              maximum: 100
                              description: Fairness exponent. 0 gives a plain mean; larger values give more weight to nodes with a high loss.
                          required:
                            - q
                        fedDyn:
                          description: Settings for type FedDyn.
                          type: object
                          properties:
                            alpha:
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000
                              description: Weight of the dynamic regularizer in a node's loss.
                          required:
                            - alpha
                        fedBuff:
                          description: Settings for type FedBuff.
                          type: object
                          properties:
                            bufferSize:
                              type: integer
                              minimum: 1
                              maximum: 10000
                              description: Number of updates that closes a round, even if other nodes are still training.
                            maxStaleness:
                              default: 20
                              description: "Maximum age of an update, in rounds; older updates are dropped. The hub keeps the parameters of this many past rounds. Default: 20."
                              type: integer
                              minimum: 0
                              maximum: 100
                            serverLearningRate:
                              default: 1
                              description: "Learning rate of the server optimizer. Default: 1."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000
                          required:
                            - bufferSize
                        trimmedMean:
                          description: Settings for type TrimmedMean.
                          type: object
                          properties:
                            trimmed:
                              type: integer
                              minimum: 0
                              maximum: 10000
                              description: Number of values dropped from each end, per coordinate.
                          required:
                            - trimmed
                        krum:
                          description: Settings for type Krum.
                          type: object
                          properties:
                            byzantine:
                              type: integer
                              minimum: 0
                              maximum: 1024
                              description: Maximum number of malicious or faulty participants to tolerate.
                          required:
                            - byzantine
                        multiKrum:
                          description: Settings for type MultiKrum.
                          type: object
                          properties:
                            byzantine:
                              type: integer
                              minimum: 0
                              maximum: 1024
                              description: Maximum number of malicious or faulty participants to tolerate.
                            selected:
                              type: integer
                              minimum: 1
                              maximum: 1024
                              description: Number of best-scoring updates to average.
                          required:
                            - byzantine
                            - selected
                        bulyan:
                          description: Settings for type Bulyan.
                          type: object
                          properties:
                            byzantine:
                              type: integer
                              minimum: 0
                              maximum: 1024
                              description: Maximum number of malicious or faulty participants to tolerate.
                          required:
                            - byzantine
                        geometricMedian:
                          description: Settings for type GeometricMedian.
                          type: object
                          properties:
                            maxIterations:
                              default: 100
                              description: "Maximum number of iterations. Default: 100."
                              type: integer
                              minimum: 1
                              maximum: 1000
                            tolerance:
                              default: 0.000001
                              description: "Stops when the relative decrease in the sum of distances falls below this value. Default: 0.000001."
                              type: number
                              minimum: 0
                              maximum: 1
                              exclusiveMaximum: true
                        normClipping:
                          description: Settings for type NormClipping.
                          type: object
                          properties:
                            byzantine:
                              type: integer
                              minimum: 0
                              maximum: 1024
                              description: Maximum number of malicious or faulty participants to tolerate.
                            maximumNorm:
                              description: Norm to clip updates to. If omitted, it is chosen adaptively from the updates.
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000000000000000
                          required:
                            - byzantine
                      x-kubernetes-validations:
                        - rule: "!has(self.fedAvgM) || self.type == 'FedAvgM'"
                          message: fedAvgM requires type FedAvgM
                          messageExpression: "'\"' + self.type + '\": fedAvgM requires type FedAvgM'"
                          fieldPath: .fedAvgM
                        - rule: "!has(self.fedAdagrad) || self.type == 'FedAdagrad'"
                          message: fedAdagrad requires type FedAdagrad
                          messageExpression: "'\"' + self.type + '\": fedAdagrad requires type FedAdagrad'"
                          fieldPath: .fedAdagrad
                        - rule: "!has(self.fedAdam) || self.type == 'FedAdam'"
                          message: fedAdam requires type FedAdam
                          messageExpression: "'\"' + self.type + '\": fedAdam requires type FedAdam'"
                          fieldPath: .fedAdam
                        - rule: "!has(self.fedYogi) || self.type == 'FedYogi'"
                          message: fedYogi requires type FedYogi
                          messageExpression: "'\"' + self.type + '\": fedYogi requires type FedYogi'"
                          fieldPath: .fedYogi
                        - rule: "!has(self.scaffold) || self.type == 'Scaffold'"
                          message: scaffold requires type Scaffold
                          messageExpression: "'\"' + self.type + '\": scaffold requires type Scaffold'"
                          fieldPath: .scaffold
                        - rule: "!has(self.geometricMedian) || self.type == 'GeometricMedian'"
                          message: geometricMedian requires type GeometricMedian
                          messageExpression: "'\"' + self.type + '\": geometricMedian requires type GeometricMedian'"
                          fieldPath: .geometricMedian
                        - rule: "!has(self.fedProx) || self.type == 'FedProx'"
                          message: fedProx requires type FedProx
                          messageExpression: "'\"' + self.type + '\": fedProx requires type FedProx'"
                          fieldPath: .fedProx
                        - rule: "!has(self.qFedAvg) || self.type == 'QFedAvg'"
                          message: qFedAvg requires type QFedAvg
                          messageExpression: "'\"' + self.type + '\": qFedAvg requires type QFedAvg'"
                          fieldPath: .qFedAvg
                        - rule: "!has(self.fedDyn) || self.type == 'FedDyn'"
                          message: fedDyn requires type FedDyn
                          messageExpression: "'\"' + self.type + '\": fedDyn requires type FedDyn'"
                          fieldPath: .fedDyn
                        - rule: "!has(self.fedBuff) || self.type == 'FedBuff'"
                          message: fedBuff requires type FedBuff
                          messageExpression: "'\"' + self.type + '\": fedBuff requires type FedBuff'"
                          fieldPath: .fedBuff
                        - rule: "!has(self.trimmedMean) || self.type == 'TrimmedMean'"
                          message: trimmedMean requires type TrimmedMean
                          messageExpression: "'\"' + self.type + '\": trimmedMean requires type TrimmedMean'"
                          fieldPath: .trimmedMean
                        - rule: "!has(self.krum) || self.type == 'Krum'"
                          message: krum requires type Krum
                          messageExpression: "'\"' + self.type + '\": krum requires type Krum'"
                          fieldPath: .krum
                        - rule: "!has(self.multiKrum) || self.type == 'MultiKrum'"
                          message: multiKrum requires type MultiKrum
                          messageExpression: "'\"' + self.type + '\": multiKrum requires type MultiKrum'"
                          fieldPath: .multiKrum
                        - rule: "!has(self.bulyan) || self.type == 'Bulyan'"
                          message: bulyan requires type Bulyan
                          messageExpression: "'\"' + self.type + '\": bulyan requires type Bulyan'"
                          fieldPath: .bulyan
                        - rule: "!has(self.normClipping) || self.type == 'NormClipping'"
                          message: normClipping requires type NormClipping
                          messageExpression: "'\"' + self.type + '\": normClipping requires type NormClipping'"
                          fieldPath: .normClipping
                        - rule: "!has(self.type) || self.type != 'FedProx' || has(self.fedProx)"
                          message: type FedProx requires fedProx
                          messageExpression: "'\"' + self.type + '\": type FedProx requires fedProx'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'QFedAvg' || has(self.qFedAvg)"
                          message: type QFedAvg requires qFedAvg
                          messageExpression: "'\"' + self.type + '\": type QFedAvg requires qFedAvg'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'FedDyn' || has(self.fedDyn)"
                          message: type FedDyn requires fedDyn
                          messageExpression: "'\"' + self.type + '\": type FedDyn requires fedDyn'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'FedBuff' || has(self.fedBuff)"
                          message: type FedBuff requires fedBuff
                          messageExpression: "'\"' + self.type + '\": type FedBuff requires fedBuff'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'TrimmedMean' || has(self.trimmedMean)"
                          message: type TrimmedMean requires trimmedMean
                          messageExpression: "'\"' + self.type + '\": type TrimmedMean requires trimmedMean'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'Krum' || has(self.krum)"
                          message: type Krum requires krum
                          messageExpression: "'\"' + self.type + '\": type Krum requires krum'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'MultiKrum' || has(self.multiKrum)"
                          message: type MultiKrum requires multiKrum
                          messageExpression: "'\"' + self.type + '\": type MultiKrum requires multiKrum'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'Bulyan' || has(self.bulyan)"
                          message: type Bulyan requires bulyan
                          messageExpression: "'\"' + self.type + '\": type Bulyan requires bulyan'"
                          fieldPath: .type
                        - rule: "!has(self.type) || self.type != 'NormClipping' || has(self.normClipping)"
                          message: type NormClipping requires normClipping
                          messageExpression: "'\"' + self.type + '\": type NormClipping requires normClipping'"
                          fieldPath: .type
                    clipping:
                      type: object
                      properties:
                        type:
                          type: string
                          enum:
                            - Adaptive
                            - Fixed
                          description: "Adaptive: the norm follows a quantile of the norms of the updates (Andrew et al. 2021). Fixed: the same norm in every round."
                        adaptive:
                          description: Settings for type Adaptive.
                          type: object
                          properties:
                            initialNorm:
                              default: 0.1
                              description: "Clipping norm of the first round. Default: 0.1."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000000
                            quantile:
                              default: 0.5
                              description: "Share of the updates that should stay unclipped. After each round, the norm is multiplied by exp(-0.5 * (unclipped share - quantile)). Default: 0.5."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                              exclusiveMaximum: true
                        fixed:
                          description: Settings for type Fixed.
                          type: object
                          properties:
                            maximumNorm:
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000000
                              description: Maximum L2 norm of an update, over all trained values.
                          required:
                            - maximumNorm
                      required:
                        - type
                      x-kubernetes-validations:
                        - rule: "!has(self.adaptive) || self.type == 'Adaptive'"
                          message: adaptive requires type Adaptive
                          messageExpression: "'\"' + self.type + '\": adaptive requires type Adaptive'"
                          fieldPath: .adaptive
                        - rule: "!has(self.fixed) || self.type == 'Fixed'"
                          message: fixed requires type Fixed
                          messageExpression: "'\"' + self.type + '\": fixed requires type Fixed'"
                          fieldPath: .fixed
                        - rule: "!has(self.type) || self.type != 'Fixed' || has(self.fixed)"
                          message: type Fixed requires fixed
                          messageExpression: "'\"' + self.type + '\": type Fixed requires fixed'"
                          fieldPath: .type
                      description: "Limits the influence of one node by scaling large updates down to a maximum norm. The norm is computed over the whole update, including running statistics such as those of BatchNormalization. An update that was trained for round 3 and arrives in round 5 is clipped to the norm of round 3. Default: no clipping."
                    maxSamples:
                      description: Limits an update's weight in the merge, which is its number of samples. If a node reports more samples than this, only this many count. Unlimited if unset.
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                privacy:
                  type: object
                  properties:
                    guarantee:
                      type: object
                      properties:
                        type:
                          type: string
                          enum:
                            - Nodes
                            - Rows
                          description: "Nodes: protects all data of one node. The hub adds the noise, so you must trust the hub. This type suits campaigns with about 100 nodes or more. Rows: protects one sample or group, even from the hub. Each node adds the noise itself while it trains (DP-SGD)."
                        epsilon:
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 100
                          description: Privacy loss after maxRounds rounds. Lower means more noise.
                        delta:
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1
                          exclusiveMaximum: true
                          x-kubernetes-validations:
                            - rule: self <= 0.001
                              message: must be at most 0.001
                          description: Probability that the privacy loss exceeds epsilon. Choose it well below 1 / N, where N is the number of protected nodes or rows.
                        maxRounds:
                          type: integer
                          minimum: 1
                          maximum: 10000
                          description: Number of rounds that the noise is calibrated for. spec.rounds cannot exceed it.
                        maxMetric:
                          description: "Upper bound for a metric that has none of its own, such as loss. Noise can hide only bounded values: with a maxMetric of 5, a loss of 8 enters the mean as 5, and a negative one as 0. A campaign with a guarantee reports only one metric. Without maxMetric, it reports accuracy. With maxMetric, it reports until.metric, or loss if spec.until is unset."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1000000000
                        rows:
                          type: object
                          properties:
                            maximumNorm:
                              default: 1
                              description: "Maximum L2 norm of the gradient of one sample or group. Larger gradients are scaled down. Default: 1."
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000000
                            samplingRate:
                              description: Share of a node's samples (or groups) that each training step uses. A round has training.epochs / samplingRate steps. A node with more samples changes the model more, because every node divides the sum of a step's gradients by the same training.batchSize. A node needs no minimum number of samples. Required.
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1
                            groupBy:
                              description: Columns that identify a group of rows, such as a patient's ID. The guarantee then protects all of a group's rows on a node, instead of one row. The campaign's metric becomes a mean over groups. List the same columns as in the data set's groupBy.
                              minItems: 1
                              maxItems: 8
                              type: array
                              items:
                                type: string
                                minLength: 1
                                maxLength: 256
                              x-kubernetes-list-type: atomic
                            minRows:
                              description: "Rejected, because it can reveal more than its epsilon states: a campaign with this field fails with PrivacyConflict. Use samplingRate. The schema accepts the field only so that finished campaigns can be restored from a backup."
                              type: integer
                              minimum: 2
                              maximum: 1000000000
                          x-kubernetes-validations:
                            - rule: has(self.samplingRate) || has(self.minRows)
                              message: set samplingRate, such as 0.15
                            - rule: "!has(self.minRows) || !(has(self.samplingRate) || has(self.groupBy))"
                              message: "minRows is not supported: remove it, and use samplingRate"
                              fieldPath: .minRows
                            - rule: "!has(self.samplingRate) || self.samplingRate >= 0.0001"
                              message: samplingRate must be at least 0.0001
                              fieldPath: .samplingRate
                          description: Settings for type Rows.
                      required:
                        - type
                        - epsilon
                        - delta
                        - maxRounds
                      x-kubernetes-validations:
                        - rule: "!has(self.rows) || self.type == 'Rows'"
                          message: rows requires type Rows
                          messageExpression: "'\"' + self.type + '\": rows requires type Rows'"
                          fieldPath: .rows
                        - rule: "!has(self.type) || self.type != 'Rows' || has(self.rows)"
                          message: type Rows requires rows
                          messageExpression: "'\"' + self.type + '\": type Rows requires rows'"
                          fieldPath: .type
                      description: Differential privacy for the models and metrics of this campaign.
                    secureAggregation:
                      type: object
                      properties:
                        minMembers:
                          default: 5
                          description: "Minimum group size. The maximum is 32 nodes. Default: 5."
                          type: integer
                          minimum: 3
                          maximum: 32
                        maxChange:
                          default: 1
                          description: "Largest change of one parameter that a masked update can hold. Larger changes are cut to this value. If aggregation.clipping is set, the clipping norm is the limit instead. Default: 1."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1000000000
                      description: Groups of nodes mask their updates, so that the hub sees only the sum of each group's updates.
                  x-kubernetes-validations:
                    - rule: has(self.guarantee) || has(self.secureAggregation)
                      message: privacy requires guarantee, secureAggregation or both
                  description: Protects the data of the nodes; docs/guides/privacy.md explains how to choose. Immutable.
                transfer:
                  description: Transfer of updates and parameters. Immutable.
                  default: {}
                  type: object
                  properties:
                    upload:
                      description: How nodes send their updates to the hub.
                      default: {}
                      type: object
                      properties:
                        codec:
                          description: Encoding of updates.
                          default: {}
                          type: object
                          properties:
                            type:
                              default: Float32
                              description: "Float32: exact. Float16: half the size. Int8 and Int4: unbiased quantization, relative error of about 0.015 and 0.1. TopK: the largest values. SparseTernary: the signs of the largest values. Default: Float32."
                              type: string
                              enum:
                                - Float32
                                - Float16
                                - Int8
                                - Int4
                                - TopK
                                - SparseTernary
                            int8:
                              description: Settings for type Int8.
                              type: object
                              properties:
                                rank:
                                  default: 16
                                  description: "Maximum rank of the low-rank approximation that helps to compress a matrix. The codec encodes the approximation separately, and quantizes the remainder. With 0, it quantizes the matrix directly. Default: 16."
                                  type: integer
                                  minimum: 0
                                  maximum: 32
                            int4:
                              description: Settings for type Int4.
                              type: object
                              properties:
                                rank:
                                  default: 16
                                  description: "Maximum rank of the low-rank approximation that helps to compress a matrix. The codec encodes the approximation separately, and quantizes the remainder. With 0, it quantizes the matrix directly. Default: 16."
                                  type: integer
                                  minimum: 0
                                  maximum: 32
                            topK:
                              description: Settings for type TopK.
                              type: object
                              properties:
                                fraction:
                                  default: 0.01
                                  x-kubernetes-validations:
                                    - rule: self >= 0.00001 && self <= 0.5
                                      message: must be from 0.00001 to 0.5
                                  description: "Fraction of the values to send. Default: 0.01."
                                  type: number
                                  minimum: 0
                                  exclusiveMinimum: true
                                  maximum: 1
                                  exclusiveMaximum: true
                            sparseTernary:
                              description: Settings for type SparseTernary.
                              type: object
                              properties:
                                fraction:
                                  default: 0.01
                                  x-kubernetes-validations:
                                    - rule: self >= 0.00001 && self <= 0.5
                                      message: must be from 0.00001 to 0.5
                                  description: "Fraction of the values to send. Default: 0.01."
                                  type: number
                                  minimum: 0
                                  exclusiveMinimum: true
                                  maximum: 1
                                  exclusiveMaximum: true
                          x-kubernetes-validations:
                            - rule: "!has(self.int8) || self.type == 'Int8'"
                              message: int8 requires type Int8
                              messageExpression: "'\"' + self.type + '\": int8 requires type Int8'"
                              fieldPath: .int8
                            - rule: "!has(self.int4) || self.type == 'Int4'"
                              message: int4 requires type Int4
                              messageExpression: "'\"' + self.type + '\": int4 requires type Int4'"
                              fieldPath: .int4
                            - rule: "!has(self.topK) || self.type == 'TopK'"
                              message: topK requires type TopK
                              messageExpression: "'\"' + self.type + '\": topK requires type TopK'"
                              fieldPath: .topK
                            - rule: "!has(self.sparseTernary) || self.type == 'SparseTernary'"
                              message: sparseTernary requires type SparseTernary
                              messageExpression: "'\"' + self.type + '\": sparseTernary requires type SparseTernary'"
                              fieldPath: .sparseTernary
                        errorFeedback:
                          default: false
                          description: "If true, the node keeps the encoding error and adds it to its next update. Required by TopK and SparseTernary. Default: false."
                          type: boolean
                      x-kubernetes-validations:
                        - rule: "!has(self.codec) || !(self.codec.type in ['TopK', 'SparseTernary']) || self.errorFeedback"
                          message: "TopK and SparseTernary drop most values and require errorFeedback: true"
                          messageExpression: "'\"' + self.codec.type + '\": TopK and SparseTernary drop most values and require errorFeedback: true'"
                          fieldPath: .errorFeedback
                        - rule: "!has(self.codec) || self.codec.type != 'Float32' || !self.errorFeedback"
                          message: "Float32 is exact: there is no error to feed back"
                          fieldPath: .errorFeedback
                    download:
                      description: How nodes get parameters from the hub.
                      default: {}
                      type: object
                      properties:
                        type:
                          default: Full
                          description: "How nodes download the parameters. Full: they download all parameters in each round. Delta: a node that has the previous round's parameters downloads a lossless difference, which is one half to two thirds of the full size. Int8 and Int4: the hub quantizes each round's change, with a relative error of about 0.015 (Int8) or 0.1 (Int4), and corrects that error in the next round. A node that has the parameters of a recent round downloads only the changes since then. Int8 and Int4 also keep the agents' download small: the campaign's final model is the previous version plus one quantized change. The reported metrics include the effect of this quantization. All types except Full cost the hub a little time in each round. Default: Full."
                          type: string
                          enum:
                            - Full
                            - Delta
                            - Int8
                            - Int4
                    linkFraction:
                      description: Share of a node's bandwidth that the campaign may use. The node's DeviceProfile declares that bandwidth. All of a node's uploads together get this share of the upload rate. Each download gets this share of the download rate. The limit is never below 1 KiB/s. An edge controller gets the limit of the node that it runs on. On a node that does not train, it gets the lowest limit among the zone's nodes. Unlimited if unset.
                      type: number
                      minimum: 0
                      exclusiveMinimum: true
                      maximum: 1
                      x-kubernetes-validations:
                        - rule: self >= 0.001
                          message: must be from 0.001 to 1
                survey:
                  description: Settings of the survey, in which nodes report their sample count and each column's mean and standard deviation. The survey runs before the first round if the EdgeModel needs these figures to scale values or to fill in missing ones. Immutable.
                  default: {}
                  type: object
                  properties:
                    minSamples:
                      default: 20
                      description: "A node reports statistics only if it has at least this many samples, because a mean of few values would reveal too much. It also leaves out each column that has fewer values than this. The limit counts rows, not people. Default: 20."
                      type: integer
                      minimum: 2
                      maximum: 1000000
                hierarchy:
                  description: Whether updates go through zones to the hub. `type` and zones.nodeLabel are immutable.
                  default: {}
                  type: object
                  properties:
                    type:
                      default: Flat
                      description: "Flat: all nodes send their updates to the hub. Zones: nodes send their updates to the edge controller of their zone, which forwards only their weighted sum. Default: Flat."
                      type: string
                      enum:
                        - Flat
                        - Zones
                    zones:
                      description: Settings for type Zones.
                      type: object
                      properties:
                        nodeLabel:
                          default: topology.kubernetes.io/zone
                          description: "Node label whose value names the node's zone. Nodes without such a value connect directly to the hub. Immutable. Default: topology.kubernetes.io/zone."
                          type: string
                          maxLength: 317
                          x-kubernetes-validations:
                            - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                              message: must be a label key such as site or example.com/site
                              messageExpression: "'\"' + self + '\": must be a label key such as site or example.com/site'"
                        minUpdates:
                          default: 1
                          description: "Quorum of a zone: the updates that it needs, as a number or a percentage. With 50%, a zone that has 5 nodes in the round needs 3 updates. A zone never needs more updates than it has nodes in the round. A zone that misses its quorum at its deadline sends nothing. With lateUpdates Carry or Discount, the zone's updates then count in a later round. Default: 1."
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                            - rule: "type(self) == int ? int(self) >= 1 && int(self) <= 10000 : string(self).matches(r'^([1-9][0-9]?|100)%$')"
                              message: must be a number from 1 to 10000, or a percentage from 1% to 100%
                              messageExpression: "'\"' + string(self) + '\": must be a number from 1 to 10000, or a percentage from 1% to 100%'"
                        deadlineSeconds:
                          description: "Seconds from the start of a round until a zone closes with the updates received so far. Must be less than completion.deadlineSeconds, so that the zone has time to upload its sum. Default: 80 % of completion.deadlineSeconds."
                          type: integer
                          minimum: 1
                          maximum: 604799
                        controller:
                          description: Placement of the edge controllers. Changes apply only to newly placed controllers.
                          default: {}
                          type: object
                          properties:
                            nodeSelector:
                              description: Selects the nodes that may run their zone's edge controller. If unset, any node in the zone may run it, even a node that does not train.
                              type: object
                              properties:
                                matchLabels:
                                  description: Labels that a node must have, with these values.
                                  type: object
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                    x-kubernetes-validations:
                                      - rule: self.matches(r'^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')
                                        message: "must be a label value: letters, digits, -, _ and ., or empty"
                                        messageExpression: "'\"' + self + '\": must be a label value: letters, digits, -, _ and ., or empty'"
                                  maxProperties: 64
                                  x-kubernetes-validations:
                                    - rule: self.all(key, size(key) <= 317 && key.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'))
                                      message: every key must be a label key such as site or example.com/site
                                matchExpressions:
                                  description: Requirements that a node must all meet.
                                  maxItems: 32
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      key:
                                        type: string
                                        maxLength: 317
                                        x-kubernetes-validations:
                                          - rule: self.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$')
                                            message: must be a label key such as site or example.com/site
                                            messageExpression: "'\"' + self + '\": must be a label key such as site or example.com/site'"
                                        description: Label key that the requirement applies to.
                                      operator:
                                        type: string
                                        enum:
                                          - In
                                          - NotIn
                                          - Exists
                                          - DoesNotExist
                                        description: How the key is compared with the values.
                                      values:
                                        description: Values for In and NotIn; must be absent for Exists and DoesNotExist.
                                        maxItems: 64
                                        type: array
                                        items:
                                          type: string
                                          maxLength: 63
                                          x-kubernetes-validations:
                                            - rule: self.matches(r'^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$')
                                              message: "must be a label value: letters, digits, -, _ and ., or empty"
                                              messageExpression: "'\"' + self + '\": must be a label value: letters, digits, -, _ and ., or empty'"
                                    required:
                                      - key
                                      - operator
                                    x-kubernetes-validations:
                                      - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                        message: operators In and NotIn require values; Exists and DoesNotExist must have none
                              x-kubernetes-map-type: atomic
                            port:
                              description: Host port on which the edge controller listens. If unset, the controller picks a free port and announces it. With a fixed port, a node can run only one controller at a time.
                              type: integer
                              minimum: 1024
                              maximum: 65535
                            resources:
                              description: Resources of the controller.
                              default:
                                requests:
                                  cpu: 100m
                                  memory: 192Mi
                                limits:
                                  memory: 512Mi
                              type: object
                              properties:
                                requests:
                                  description: "Guaranteed resources, such as cpu: 500m, memory: 256Mi."
                                  type: object
                                  additionalProperties:
                                    x-kubernetes-int-or-string: true
                                    pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                                  maxProperties: 16
                                  x-kubernetes-validations:
                                    - rule: self.all(name, name in ['cpu', 'memory', 'ephemeral-storage'] || name.contains('/'))
                                      message: a resource must be cpu, memory, ephemeral-storage or a qualified name such as nvidia.com/gpu
                                limits:
                                  description: Maximum resources allowed.
                                  type: object
                                  additionalProperties:
                                    x-kubernetes-int-or-string: true
                                    pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                                  maxProperties: 16
                                  x-kubernetes-validations:
                                    - rule: self.all(name, name in ['cpu', 'memory', 'ephemeral-storage'] || name.contains('/'))
                                      message: a resource must be cpu, memory, ephemeral-storage or a qualified name such as nvidia.com/gpu
                              x-kubernetes-map-type: atomic
                              x-kubernetes-validations:
                                - rule: "!(has(self.requests) && 'cpu' in self.requests && isQuantity(string(self.requests['cpu'])) && has(self.limits) && 'cpu' in self.limits && isQuantity(string(self.limits['cpu']))) || quantity(string(self.requests['cpu'])).compareTo(quantity(string(self.limits['cpu']))) <= 0"
                                  message: requests.cpu must not exceed limits.cpu
                                  fieldPath: .requests
                                - rule: "!(has(self.requests) && 'memory' in self.requests && isQuantity(string(self.requests['memory'])) && has(self.limits) && 'memory' in self.limits && isQuantity(string(self.limits['memory']))) || quantity(string(self.requests['memory'])).compareTo(quantity(string(self.limits['memory']))) <= 0"
                                  message: requests.memory must not exceed limits.memory
                                  fieldPath: .requests
                            priorityClassName:
                              description: PriorityClass of the edge controllers' pods. All updates of a zone pass through its controller. If unset, the cluster's default applies.
                              type: string
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                  message: "must be a name: lower-case letters, digits, - and ."
                                  messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                            lostAfterSeconds:
                              default: 60
                              description: "An edge controller counts as lost once its node has not been Ready, and the hub has not heard from it, for this many seconds. Kubernetes first takes about 50 s to mark an unreachable node as not Ready. If the node is deleted, the controller is lost at once. The field also limits how long a controller's pod may fail to start, for example in a crash loop. That limit is at least a minute, and doubles each time the zone's controller is replaced, up to an hour. Default: 60."
                              type: integer
                              minimum: 0
                              maximum: 604800
                            whenLost:
                              default: Replace
                              description: "What happens when an edge controller is lost. Replace: it moves to another node in the zone, if there is one. UseHub: the zone's nodes connect directly to the hub until the controller is back. Default: Replace."
                              type: string
                              enum:
                                - Replace
                                - UseHub
                  x-kubernetes-validations:
                    - rule: "!has(self.zones) || self.type == 'Zones'"
                      message: zones requires type Zones
                      messageExpression: "'\"' + self.type + '\": zones requires type Zones'"
                      fieldPath: .zones
                lateUpdates:
                  default: Drop
                  description: "What happens to an update that arrives after its round has closed. Drop: the update is discarded, and nodes stop training when their round closes. Carry: nodes keep training, and the update counts in the next open round if it is at most 9 rounds late. Discount: like Carry, but the update's weight is divided by sqrt(1 + number of rounds that it is late). Immutable. Default: Drop."
                  type: string
                  enum:
                    - Drop
                    - Carry
                    - Discount
                personalization:
                  type: object
                  properties:
                    type:
                      type: string
                      enum:
                        - LocalParameters
                        - Ditto
                      description: "LocalParameters: some parameters stay on each node and are not merged (FedPer, FedBN). Ditto: each node also trains a personal model that is regularized toward the global model."
                    localParameters:
                      description: Settings for type LocalParameters.
                      type: object
                      properties:
                        names:
                          minItems: 1
                          maxItems: 256
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                          x-kubernetes-list-type: set
                          description: The parameters that stay on each node. Each entry is the name of an ONNX initializer, a parameter's name in your framework, or a pattern with * as a wildcard, such as head.* for a layer. Running statistics may be listed too. Every entry must match something in the model, and at least one trainable parameter must remain shared.
                      required:
                        - names
                    ditto:
                      description: Settings for type Ditto.
                      type: object
                      properties:
                        lambda:
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1000000
                          description: "Regularization strength: the personal model's penalty is lambda / 2 times its squared distance from the global model."
                      required:
                        - lambda
                    serve:
                      description: "Which model the agents serve for this campaign's versions. Global: the published file. Personalized: each agent inserts its node's own parameters into the published file. These parameters never leave the node. A node that has none serves the global model. Default: Personalized for LocalParameters, and Global for Ditto."
                      type: string
                      enum:
                        - Global
                        - Personalized
                  required:
                    - type
                  x-kubernetes-validations:
                    - rule: "!has(self.localParameters) || self.type == 'LocalParameters'"
                      message: localParameters requires type LocalParameters
                      messageExpression: "'\"' + self.type + '\": localParameters requires type LocalParameters'"
                      fieldPath: .localParameters
                    - rule: "!has(self.ditto) || self.type == 'Ditto'"
                      message: ditto requires type Ditto
                      messageExpression: "'\"' + self.type + '\": ditto requires type Ditto'"
                      fieldPath: .ditto
                    - rule: "!has(self.type) || self.type != 'LocalParameters' || has(self.localParameters)"
                      message: type LocalParameters requires localParameters
                      messageExpression: "'\"' + self.type + '\": type LocalParameters requires localParameters'"
                      fieldPath: .type
                    - rule: "!has(self.type) || self.type != 'Ditto' || has(self.ditto)"
                      message: type Ditto requires ditto
                      messageExpression: "'\"' + self.type + '\": type Ditto requires ditto'"
                      fieldPath: .type
                  description: Trains a personalized model on each node. The campaign's metrics then describe the personalized models, but the published version is the global model. Immutable.
                until:
                  type: object
                  properties:
                    metric:
                      type: string
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[A-Za-z][A-Za-z0-9_./@-]*$')
                          message: "must be a metric name: a letter, then letters, digits, _, ., /, @ and -"
                          messageExpression: "'\"' + self + '\": must be a metric name: a letter, then letters, digits, _, ., /, @ and -'"
                      description: "The metric to watch: loss, accuracy, meanAbsoluteError, meanSquaredError, balancedAccuracy, macroF1, auc, averagePrecision, meanIoU, dice, rootMeanSquaredError, r2, or one that trainer.container.metrics declares. docs/kinds/federatedround.md#metrics defines the metrics and says which models each one suits."
                    atLeast:
                      description: Stop after the first round whose metric is at least this value.
                      type: number
                    atMost:
                      description: Stop after the first round whose metric is at most this value.
                      type: number
                    patience:
                      description: Stop after this many consecutive rounds without a better value of the metric.
                      type: integer
                      minimum: 1
                      maximum: 100000
                  required:
                    - metric
                  x-kubernetes-validations:
                    - rule: has(self.atLeast) != has(self.atMost) || (has(self.patience) && !has(self.atLeast))
                      message: until must set exactly one of atLeast and atMost, or only patience
                  description: Stops the campaign early when a metric reaches its target or stops improving.
                publish:
                  default: OnCompletion
                  description: "When the merged model is published as a new version of the EdgeModel. BestRound: when the campaign completes, it publishes the round with the best until.metric. If `until` is unset, that is the round with the lowest loss. Default: OnCompletion."
                  type: string
                  enum:
                    - OnCompletion
                    - EveryRound
                    - BestRound
                    - Never
                publishAnyway:
                  type: boolean
                  description: If true, a result is published although it is clearly worse than the version that the campaign started from, or fails evaluators.mustImprove. You can set it after the campaign has ended. It has no effect once the EdgeModel has a newer version, and retrainings do not inherit it.
                template:
                  description: Settings of the training pods. Changes apply only to new pods.
                  default: {}
                  type: object
                  properties:
                    resources:
                      description: Resources of Tributary's container.
                      default:
                        requests:
                          cpu: 250m
                          memory: 256Mi
                        limits:
                          memory: {{ .Values.training.defaultMemoryLimit }}
                      type: object
                      properties:
                        requests:
                          description: "Guaranteed resources, such as cpu: 500m, memory: 256Mi."
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                          maxProperties: 16
                          x-kubernetes-validations:
                            - rule: self.all(name, name in ['cpu', 'memory', 'ephemeral-storage'] || name.contains('/'))
                              message: a resource must be cpu, memory, ephemeral-storage or a qualified name such as nvidia.com/gpu
                        limits:
                          description: Maximum resources allowed.
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                          maxProperties: 16
                          x-kubernetes-validations:
                            - rule: self.all(name, name in ['cpu', 'memory', 'ephemeral-storage'] || name.contains('/'))
                              message: a resource must be cpu, memory, ephemeral-storage or a qualified name such as nvidia.com/gpu
                      x-kubernetes-map-type: atomic
                      x-kubernetes-validations:
                        - rule: "!(has(self.requests) && 'cpu' in self.requests && isQuantity(string(self.requests['cpu'])) && has(self.limits) && 'cpu' in self.limits && isQuantity(string(self.limits['cpu']))) || quantity(string(self.requests['cpu'])).compareTo(quantity(string(self.limits['cpu']))) <= 0"
                          message: requests.cpu must not exceed limits.cpu
                          fieldPath: .requests
                        - rule: "!(has(self.requests) && 'memory' in self.requests && isQuantity(string(self.requests['memory'])) && has(self.limits) && 'memory' in self.limits && isQuantity(string(self.limits['memory']))) || quantity(string(self.requests['memory'])).compareTo(quantity(string(self.limits['memory']))) <= 0"
                          message: requests.memory must not exceed limits.memory
                          fieldPath: .requests
                    tolerations:
                      default:
                        - key: node-role.kubernetes.io/edge
                          operator: Exists
                      description: Tolerations of the training pods. The operator adds tolerations for unreachable and not-ready nodes.
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          key:
                            description: Taint key that the toleration applies to. If unset, matches all keys.
                            type: string
                            maxLength: 317
                          operator:
                            description: Relationship to the taint's value. Defaults to Equal.
                            type: string
                            enum:
                              - Exists
                              - Equal
                          value:
                            description: Taint value for operator Equal.
                            type: string
                            maxLength: 63
                          effect:
                            description: Taint effect to match. If unset, matches all.
                            type: string
                            enum:
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                          tolerationSeconds:
                            description: Seconds that a NoExecute taint is tolerated. If unset, forever.
                            type: integer
                        x-kubernetes-validations:
                          - rule: "!has(self.value) || self.value == '' || !has(self.operator) || self.operator == 'Equal'"
                            message: operator Exists takes no value
                            fieldPath: .value
                          - rule: (has(self.key) && self.key != '') || (has(self.operator) && self.operator == 'Exists')
                            message: "without a key, operator must be Exists: it then tolerates every taint"
                            fieldPath: .operator
                          - rule: "!has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')"
                            message: tolerationSeconds requires effect NoExecute
                            fieldPath: .tolerationSeconds
                    imagePullSecrets:
                      description: Image pull Secrets in the FederatedRound's namespace.
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                message: "must be a name: lower-case letters, digits, - and ."
                                messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                            description: Name of the Secret.
                        required:
                          - name
                    runtimeClassName:
                      description: RuntimeClass of the training pods, for example to expose the GPU driver. Defaults to the node's runtime.
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: "must be a name: lower-case letters, digits, - and ."
                          messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                    priorityClassName:
                      description: PriorityClass of the training pods. If unset, the cluster's default applies.
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: "must be a name: lower-case letters, digits, - and ."
                          messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
              required:
                - dataset
                - participants
              x-kubernetes-validations:
                - rule: "!has(self.participants.perRound) || !has(self.completion.minUpdates) || self.participants.perRound >= self.completion.minUpdates"
                  message: participants.perRound must be at least completion.minUpdates, or no round can reach its quorum
                  fieldPath: .participants.perRound
                - rule: "!(has(self.training) && has(self.training.memoryLimit) && has(self.template.resources.limits) && 'memory' in self.template.resources.limits && isQuantity(string(self.training.memoryLimit)) && isQuantity(string(self.template.resources.limits['memory']))) || quantity(string(self.template.resources.limits['memory'])).compareTo(quantity(string(self.training.memoryLimit)).add(quantity('192Mi'))) >= 0"
                  message: template.resources.limits.memory must be at least training.memoryLimit plus 192Mi for the process; samples need extra memory
                  fieldPath: .template.resources.limits
                - rule: has(self.modelRef) || !(!has(self.task) || self.task.type != 'Statistics')
                  message: only task.type Statistics needs no modelRef
                  fieldPath: .modelRef
                  reason: FieldValueRequired
                - rule: has(self.rounds) || !(!has(self.task) || self.task.type == 'Training')
                  message: a campaign that trains needs rounds
                  fieldPath: .rounds
                  reason: FieldValueRequired
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.rounds))"
                  message: "this task.type does not use rounds: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use rounds: remove it'"
                  fieldPath: .rounds
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.until))"
                  message: "this task.type does not use until: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use until: remove it'"
                  fieldPath: .until
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.evaluators))"
                  message: "this task.type does not use evaluators: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use evaluators: remove it'"
                  fieldPath: .evaluators
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.personalization))"
                  message: "this task.type does not use personalization: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use personalization: remove it'"
                  fieldPath: .personalization
                - rule: "!has(self.task) || self.task.type == 'Training' || (self.publish in ['OnCompletion', 'Never'])"
                  message: "this task.type does not use publish: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use publish: remove it'"
                  fieldPath: .publish
                - rule: "!has(self.task) || self.task.type == 'Training' || (self.lateUpdates == 'Drop')"
                  message: "this task.type does not use lateUpdates: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use lateUpdates: remove it'"
                  fieldPath: .lateUpdates
                - rule: "!has(self.task) || self.task.type == 'Training' || (self.aggregation.strategy.type == 'FedAvg')"
                  message: "this task.type does not use aggregation: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use aggregation: remove it'"
                  fieldPath: .aggregation
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.aggregation.clipping))"
                  message: "this task.type does not use aggregation.clipping: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use aggregation.clipping: remove it'"
                  fieldPath: .aggregation.clipping
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.aggregation.maxSamples))"
                  message: "this task.type does not use aggregation.maxSamples: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use aggregation.maxSamples: remove it'"
                  fieldPath: .aggregation.maxSamples
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.privacy))"
                  message: "this task.type does not use privacy: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use privacy: remove it'"
                  fieldPath: .privacy
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.participants.maxRefusals))"
                  message: "this task.type does not use participants.maxRefusals: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use participants.maxRefusals: remove it'"
                  fieldPath: .participants.maxRefusals
                - rule: "!has(self.task) || self.task.type == 'Training' || (self.hierarchy.type == 'Flat')"
                  message: "this task.type does not use hierarchy: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use hierarchy: remove it'"
                  fieldPath: .hierarchy
                - rule: "!has(self.task) || self.task.type == 'Training' || (self.transfer.upload.codec.type == 'Float32')"
                  message: "this task.type does not use transfer.upload: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use transfer.upload: remove it'"
                  fieldPath: .transfer.upload
                - rule: "!has(self.task) || self.task.type == 'Training' || (self.transfer.download.type == 'Full')"
                  message: "this task.type does not use transfer.download: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use transfer.download: remove it'"
                  fieldPath: .transfer.download
                - rule: "!has(self.task) || self.task.type == 'Training' || (self.evaluation.holdoutFraction == 0.2)"
                  message: "this task.type does not use evaluation.holdoutFraction: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use evaluation.holdoutFraction: remove it'"
                  fieldPath: .evaluation.holdoutFraction
                - rule: "!has(self.task) || self.task.type == 'Training' || ((!has(self.evaluation.split) || self.evaluation.split == 'Tail'))"
                  message: "this task.type does not use evaluation.split: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use evaluation.split: remove it'"
                  fieldPath: .evaluation.split
                - rule: "!has(self.task) || self.task.type == 'Training' || (self.evaluation.deadlineSeconds == 120)"
                  message: "this task.type does not use evaluation.deadlineSeconds: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use evaluation.deadlineSeconds: remove it'"
                  fieldPath: .evaluation.deadlineSeconds
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.participants.overProvision))"
                  message: "this task.type does not use participants.overProvision: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use participants.overProvision: remove it'"
                  fieldPath: .participants.overProvision
                - rule: "!has(self.task) || self.task.type == 'Training' || (!has(self.participants.selection))"
                  message: "this task.type does not use participants.selection: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use participants.selection: remove it'"
                  fieldPath: .participants.selection
                - rule: "!has(self.task) || self.task.type != 'Statistics' || (!has(self.modelRef))"
                  message: "this task.type does not use modelRef: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use modelRef: remove it'"
                  fieldPath: .modelRef
                - rule: "!has(self.task) || self.task.type != 'Statistics' || (!has(self.training))"
                  message: "this task.type does not use training: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training: remove it'"
                  fieldPath: .training
                - rule: "!has(self.task) || self.task.type != 'Statistics' || (self.survey.minSamples == 20)"
                  message: "this task.type does not use survey: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use survey: remove it'"
                  fieldPath: .survey
                - rule: "!has(self.task) || self.task.type != 'Statistics' || (!has(self.evaluation.metrics))"
                  message: "this task.type does not use evaluation.metrics: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use evaluation.metrics: remove it'"
                  fieldPath: .evaluation.metrics
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (self.training.optimizer.type == 'SGD' && (!has(self.training.optimizer.learningRate) || self.training.optimizer.learningRate == 0.01) && !has(self.training.optimizer.sgd))"
                  message: "this task.type does not use training.optimizer: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.optimizer: remove it'"
                  fieldPath: .training.optimizer
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (self.training.schedule.type == 'Constant' && self.training.schedule.warmupRounds == 0)"
                  message: "this task.type does not use training.schedule: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.schedule: remove it'"
                  fieldPath: .training.schedule
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || ((!has(self.training.epochs) || self.training.epochs == 1))"
                  message: "this task.type does not use training.epochs: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.epochs: remove it'"
                  fieldPath: .training.epochs
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (!has(self.training.classWeights))"
                  message: "this task.type does not use training.classWeights: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.classWeights: remove it'"
                  fieldPath: .training.classWeights
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (!has(self.training.storeClassWeights))"
                  message: "this task.type does not use training.storeClassWeights: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.storeClassWeights: remove it'"
                  fieldPath: .training.storeClassWeights
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (!has(self.training.augmentation))"
                  message: "this task.type does not use training.augmentation: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.augmentation: remove it'"
                  fieldPath: .training.augmentation
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (!has(self.training.gradientClipping))"
                  message: "this task.type does not use training.gradientClipping: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.gradientClipping: remove it'"
                  fieldPath: .training.gradientClipping
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (!has(self.training.frozenParameters))"
                  message: "this task.type does not use training.frozenParameters: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.frozenParameters: remove it'"
                  fieldPath: .training.frozenParameters
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (!has(self.training.adapters))"
                  message: "this task.type does not use training.adapters: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.adapters: remove it'"
                  fieldPath: .training.adapters
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (!has(self.training.memoryLimit))"
                  message: "this task.type does not use training.memoryLimit: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.memoryLimit: remove it'"
                  fieldPath: .training.memoryLimit
                - rule: "!has(self.task) || self.task.type != 'Evaluation' || !has(self.training) || (!has(self.training.device))"
                  message: "this task.type does not use training.device: remove it"
                  messageExpression: "'\"' + self.task.type + '\": this task.type does not use training.device: remove it'"
                  fieldPath: .training.device
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.classWeights))"
                  message: "a container trainer does not receive training.classWeights: remove it; do this in the trainer, and pass settings in trainer.container.config"
                  fieldPath: .training.classWeights
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.storeClassWeights))"
                  message: "a container trainer does not receive training.storeClassWeights: remove it; do this in the trainer, and pass settings in trainer.container.config"
                  fieldPath: .training.storeClassWeights
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.augmentation))"
                  message: "a container trainer does not receive training.augmentation: remove it; do this in the trainer, and pass settings in trainer.container.config"
                  fieldPath: .training.augmentation
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.gradientClipping))"
                  message: "a container trainer does not receive training.gradientClipping: remove it; do this in the trainer, and pass settings in trainer.container.config"
                  fieldPath: .training.gradientClipping
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.output))"
                  message: "a container trainer does not receive training.output: remove it; do this in the trainer, and pass settings in trainer.container.config"
                  fieldPath: .training.output
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.frozenParameters))"
                  message: "a container trainer does not receive training.frozenParameters: remove it; do this in the trainer, and pass settings in trainer.container.config"
                  fieldPath: .training.frozenParameters
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.adapters))"
                  message: "a container trainer does not receive training.adapters: remove it; do this in the trainer, and pass settings in trainer.container.config"
                  fieldPath: .training.adapters
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.memoryLimit))"
                  message: "a container trainer does not receive training.memoryLimit: remove it; set trainer.container.resources"
                  fieldPath: .training.memoryLimit
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || !has(self.training.device))"
                  message: "a container trainer does not receive training.device: remove it; request a GPU in trainer.container.resources"
                  fieldPath: .training.device
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.training) || self.training.threads == 1)"
                  message: "a container trainer does not receive training.threads: remove it; do this in the trainer, and pass settings in trainer.container.config"
                  fieldPath: .training.threads
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (!has(self.personalization))"
                  message: "a container trainer does not receive personalization: remove it; keep personal parameters in the trainer's local state"
                  fieldPath: .personalization
                - rule: "!has(self.trainer) || !has(self.trainer.container) || (self.evaluation.holdoutFraction == 0.2)"
                  message: "a container trainer does not receive evaluation.holdoutFraction: remove it; it holds out samples itself"
                  fieldPath: .evaluation.holdoutFraction
                - rule: "!has(self.trainer) || !has(self.trainer.container) || ((!has(self.evaluation.split) || self.evaluation.split == 'Tail'))"
                  message: "a container trainer does not receive evaluation.split: remove it; it holds out samples itself"
                  fieldPath: .evaluation.split
                - rule: "!has(self.trainer) || !has(self.trainer.container) || !(self.aggregation.strategy.type in ['FedProx', 'Scaffold', 'FedDyn'])"
                  message: "this strategy changes the local objective in the compiled graph, which a container trainer does not run: use one that only merges, such as FedAvg, and add any proximal term in the trainer"
                  messageExpression: "'\"' + self.aggregation.strategy.type + '\": this strategy changes the local objective in the compiled graph, which a container trainer does not run: use one that only merges, such as FedAvg, and add any proximal term in the trainer'"
                  fieldPath: .aggregation.strategy.type
                - rule: "!has(self.trainer) || !has(self.trainer.container) || !has(self.task) || self.task.type != 'Statistics'"
                  message: "task.type Statistics reads the data set itself and runs no trainer: remove trainer"
                  fieldPath: .trainer
                - rule: "!has(self.trainer) || !has(self.trainer.container) || !has(self.training) || has(self.training) && has(self.training.optimizer.learningRate) || (self.training.schedule.type == 'Constant' && self.training.schedule.warmupRounds == 0)"
                  message: "a schedule cannot change a trainer's own learning rate: set training.optimizer.learningRate"
                  fieldPath: .training.schedule
                - rule: "!has(self.trainer) || !has(self.trainer.container) || self.aggregation.strategy.type != 'QFedAvg' || (has(self.training) && has(self.training.optimizer.learningRate) && self.trainer.container.metrics.exists(m, ((has(m.reportAs) && m.reportAs == 'loss') || (!has(m.reportAs) && m.name == 'loss')) && true))"
                  message: "QFedAvg needs the trainer's learning rate and loss: set training.optimizer.learningRate, and declare a metric that is reported as loss"
                  fieldPath: .aggregation.strategy.type
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.task) || self.task.type == 'Training')"
                  message: "trainer.type Trees only trains: remove trainer, because the built-in engine evaluates trees too"
                  fieldPath: .trainer
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.rounds) || self.rounds <= 2000)"
                  message: "a campaign grows at most 2000 trees: lower rounds, and raise trainer.trees.learningRate"
                  fieldPath: .rounds
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (!has(self.training.loss) || self.training.loss.type in ['SoftmaxCrossEntropy', 'BinaryCrossEntropy', 'MeanSquaredError']))"
                  message: trees need one of the losses SoftmaxCrossEntropy, BinaryCrossEntropy, MeanSquaredError
                  fieldPath: .training.loss.type
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (self.training.optimizer.type == 'SGD' && (!has(self.training.optimizer.learningRate) || self.training.optimizer.learningRate == 0.01) && !has(self.training.optimizer.sgd)))"
                  message: "trees do not use training.optimizer: remove it; trainer.trees has the learningRate"
                  fieldPath: .training.optimizer
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (self.training.schedule.type == 'Constant' && self.training.schedule.warmupRounds == 0))"
                  message: "trees do not use training.schedule: remove it"
                  fieldPath: .training.schedule
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || ((!has(self.training.epochs) || self.training.epochs == 1)))"
                  message: "trees do not use training.epochs: remove it"
                  fieldPath: .training.epochs
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || ((!has(self.training.batchSize) || self.training.batchSize == 32)))"
                  message: "trees do not use training.batchSize: remove it"
                  fieldPath: .training.batchSize
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (self.training.threads == 1))"
                  message: "trees do not use training.threads: remove it"
                  fieldPath: .training.threads
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (!has(self.training.augmentation)))"
                  message: "trees do not use training.augmentation: remove it"
                  fieldPath: .training.augmentation
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (!has(self.training.gradientClipping)))"
                  message: "trees do not use training.gradientClipping: remove it"
                  fieldPath: .training.gradientClipping
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (!has(self.training.output)))"
                  message: "trees do not use training.output: remove it"
                  fieldPath: .training.output
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (!has(self.training.frozenParameters)))"
                  message: "trees do not use training.frozenParameters: remove it"
                  fieldPath: .training.frozenParameters
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (!has(self.training.adapters)))"
                  message: "trees do not use training.adapters: remove it"
                  fieldPath: .training.adapters
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (!has(self.training.memoryLimit)))"
                  message: "trees do not use training.memoryLimit: remove it"
                  fieldPath: .training.memoryLimit
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.training) || (!has(self.training.device)))"
                  message: "trees do not use training.device: remove it"
                  fieldPath: .training.device
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.privacy))"
                  message: "trees do not use privacy: remove it; trainer.trees.histograms masks what nodes send"
                  fieldPath: .privacy
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.personalization))"
                  message: "trees do not use personalization: remove it"
                  fieldPath: .personalization
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (self.aggregation.strategy.type == 'FedAvg')"
                  message: "trees do not use aggregation.strategy: remove it; histograms are added exactly"
                  fieldPath: .aggregation.strategy
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.aggregation.clipping))"
                  message: "trees do not use aggregation.clipping: remove it"
                  fieldPath: .aggregation.clipping
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.aggregation.maxSamples))"
                  message: "trees do not use aggregation.maxSamples: remove it"
                  fieldPath: .aggregation.maxSamples
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (self.transfer.upload.codec.type == 'Float32')"
                  message: "trees do not use transfer.upload: remove it; histograms are sent exactly"
                  fieldPath: .transfer.upload
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (self.transfer.download.type == 'Full')"
                  message: "trees do not use transfer.download: remove it"
                  fieldPath: .transfer.download
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (self.lateUpdates == 'Drop')"
                  message: "trees do not use lateUpdates: remove it; histograms fit only the trees of their own round"
                  fieldPath: .lateUpdates
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || (!has(self.participants.selection) || self.participants.selection.type != 'Utility')"
                  message: "trees do not use participants.selection: remove it; nodes report no training loss for Utility"
                  fieldPath: .participants.selection
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || ((has(self.trainer.trees) && self.trainer.trees.histograms == 'Plain') || self.hierarchy.type != 'Zones')"
                  message: "edge controllers do not sum masked histograms: use hierarchy.type Flat, or set trainer.trees.histograms to Plain"
                  fieldPath: .hierarchy.type
                - rule: "!(has(self.trainer) && self.trainer.type == 'Trees') || ((has(self.trainer.trees) && self.trainer.trees.histograms == 'Plain') || (has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : 10000) >= (has(self.trainer.trees) ? self.trainer.trees.minMembers : 3))"
                  message: "masked histograms need a group in every round: set completion.minUpdates to at least trainer.trees.minMembers (default 3); participants.perRound must allow as many; with two nodes, set trainer.trees.histograms to Plain"
                  fieldPath: .completion.minUpdates
                - rule: "self.aggregation.strategy.type != 'TrimmedMean' || !has(self.aggregation.strategy.trimmedMean) || (has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : 10000) >= 2 * self.aggregation.strategy.trimmedMean.trimmed + 1"
                  message: "completion.minUpdates is too low for TrimmedMean: it needs at least 2 * trimmed + 1 updates; participants.perRound must allow as many"
                  fieldPath: .completion.minUpdates
                - rule: "self.aggregation.strategy.type != 'Krum' || !has(self.aggregation.strategy.krum) || (has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : 10000) >= 2 * self.aggregation.strategy.krum.byzantine + 3"
                  message: "completion.minUpdates is too low for Krum: it needs at least 2 * byzantine + 3 updates; participants.perRound must allow as many"
                  fieldPath: .completion.minUpdates
                - rule: "self.aggregation.strategy.type != 'MultiKrum' || !has(self.aggregation.strategy.multiKrum) || (has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : 10000) >= 2 * self.aggregation.strategy.multiKrum.byzantine + 3"
                  message: "completion.minUpdates is too low for MultiKrum: it needs at least 2 * byzantine + 3 updates; participants.perRound must allow as many"
                  fieldPath: .completion.minUpdates
                - rule: "self.aggregation.strategy.type != 'MultiKrum' || !has(self.aggregation.strategy.multiKrum) || (has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : 10000) >= self.aggregation.strategy.multiKrum.byzantine + self.aggregation.strategy.multiKrum.selected"
                  message: "completion.minUpdates is too low for MultiKrum: it needs at least byzantine + selected updates; participants.perRound must allow as many"
                  fieldPath: .completion.minUpdates
                - rule: "self.aggregation.strategy.type != 'Bulyan' || !has(self.aggregation.strategy.bulyan) || (has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : 10000) >= 4 * self.aggregation.strategy.bulyan.byzantine + 3"
                  message: "completion.minUpdates is too low for Bulyan: it needs at least 4 * byzantine + 3 updates; participants.perRound must allow as many"
                  fieldPath: .completion.minUpdates
                - rule: "self.aggregation.strategy.type != 'NormClipping' || !has(self.aggregation.strategy.normClipping) || (has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : 10000) >= 2 * self.aggregation.strategy.normClipping.byzantine + 1"
                  message: "completion.minUpdates is too low for NormClipping: it needs at least 2 * byzantine + 1 updates; participants.perRound must allow as many"
                  fieldPath: .completion.minUpdates
                - rule: "!(self.aggregation.strategy.type in ['Krum', 'MultiKrum', 'Bulyan', 'GeometricMedian', 'NormClipping']) || (has(self.participants.perRound) && self.participants.perRound <= 1024)"
                  message: a strategy that compares updates pairwise requires participants.perRound of at most 1024
                  messageExpression: "'\"' + self.aggregation.strategy.type + '\": a strategy that compares updates pairwise requires participants.perRound of at most 1024'"
                  fieldPath: .participants.perRound
                - rule: self.aggregation.strategy.type != 'FedBuff' || !has(self.aggregation.strategy.fedBuff) || !has(self.completion.minUpdates) || self.completion.minUpdates <= self.aggregation.strategy.fedBuff.bufferSize
                  message: "completion.minUpdates is too high for FedBuff: a round closes with fedBuff.bufferSize updates"
                  fieldPath: .completion.minUpdates
                - rule: self.aggregation.strategy.type != 'FedBuff' || !has(self.aggregation.strategy.fedBuff) || !has(self.participants.perRound) || self.aggregation.strategy.fedBuff.bufferSize <= self.participants.perRound
                  message: "participants.perRound is too low for FedBuff: it must be at least fedBuff.bufferSize"
                  fieldPath: .participants.perRound
                - rule: self.aggregation.strategy.type != 'Scaffold' || !has(self.training) || self.training.optimizer.type == 'SGD'
                  message: "Scaffold requires training.optimizer.type SGD: its control variates are mean gradients"
                  messageExpression: "'\"' + self.training.optimizer.type + '\": Scaffold requires training.optimizer.type SGD: its control variates are mean gradients'"
                  fieldPath: .training.optimizer.type
                - rule: "(has(self.hierarchy.zones) ? self.hierarchy.zones.nodeLabel : 'topology.kubernetes.io/zone') == (has(oldSelf.hierarchy.zones) ? oldSelf.hierarchy.zones.nodeLabel : 'topology.kubernetes.io/zone')"
                  message: "hierarchy.zones.nodeLabel cannot be changed: create another FederatedRound"
                  fieldPath: .hierarchy
                - rule: self.hierarchy.type != 'Zones' || self.aggregation.strategy.type in ['FedAvg', 'FedAvgM', 'FedAdagrad', 'FedAdam', 'FedYogi', 'FedProx']
                  message: "this strategy needs individual updates: hierarchy.type Zones supports FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx"
                  messageExpression: "'\"' + self.aggregation.strategy.type + '\": this strategy needs individual updates: hierarchy.type Zones supports FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx'"
                  fieldPath: .hierarchy.type
                - rule: "!has(self.hierarchy.zones) || !has(self.hierarchy.zones.deadlineSeconds) || self.hierarchy.zones.deadlineSeconds < self.completion.deadlineSeconds"
                  message: "hierarchy.zones.deadlineSeconds must be less than completion.deadlineSeconds: a zone must upload before the round closes"
                  fieldPath: .hierarchy.zones.deadlineSeconds
                - rule: self.lateUpdates == 'Drop' || self.aggregation.strategy.type in ['FedAvg', 'FedAvgM', 'FedAdagrad', 'FedAdam', 'FedYogi', 'FedProx']
                  message: "this strategy supports lateUpdates Drop only: Carry and Discount support FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx"
                  messageExpression: "'\"' + self.aggregation.strategy.type + '\": this strategy supports lateUpdates Drop only: Carry and Discount support FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx'"
                  fieldPath: .lateUpdates
                - rule: "!has(self.training) || !has(self.training.loss) || !(self.training.loss.type in ['MeanSquaredError', 'Huber']) || !has(self.until) || !(self.until.metric in ['accuracy', 'balancedAccuracy', 'macroF1', 'auc', 'averagePrecision', 'meanIoU', 'dice'])"
                  message: "until.metric does not match training.loss.type: accuracy, balancedAccuracy, macroF1, auc, averagePrecision, meanIoU, dice apply to SoftmaxCrossEntropy and BinaryCrossEntropy"
                  messageExpression: "'\"' + self.until.metric + '\": until.metric does not match training.loss.type: accuracy, balancedAccuracy, macroF1, auc, averagePrecision, meanIoU, dice apply to SoftmaxCrossEntropy and BinaryCrossEntropy'"
                  fieldPath: .until.metric
                - rule: "!has(self.training) || !has(self.training.loss) || !(self.training.loss.type in ['MeanSquaredError', 'Huber']) || !has(self.evaluation.metrics) || !self.evaluation.metrics.exists(m, m in ['accuracy', 'balancedAccuracy', 'macroF1', 'auc', 'averagePrecision', 'meanIoU', 'dice'])"
                  message: "evaluation.metrics does not match training.loss.type: accuracy, balancedAccuracy, macroF1, auc, averagePrecision, meanIoU, dice apply to SoftmaxCrossEntropy and BinaryCrossEntropy"
                  messageExpression: "'\"' + self.training.loss.type + '\": evaluation.metrics does not match training.loss.type: accuracy, balancedAccuracy, macroF1, auc, averagePrecision, meanIoU, dice apply to SoftmaxCrossEntropy and BinaryCrossEntropy'"
                  fieldPath: .evaluation.metrics
                - rule: "!has(self.training) || !has(self.training.loss) || !(self.training.loss.type in ['SoftmaxCrossEntropy', 'BinaryCrossEntropy']) || !has(self.until) || !(self.until.metric in ['meanAbsoluteError', 'meanSquaredError', 'rootMeanSquaredError', 'r2'])"
                  message: "until.metric does not match training.loss.type: meanAbsoluteError, meanSquaredError, rootMeanSquaredError, r2 apply to MeanSquaredError and Huber"
                  messageExpression: "'\"' + self.until.metric + '\": until.metric does not match training.loss.type: meanAbsoluteError, meanSquaredError, rootMeanSquaredError, r2 apply to MeanSquaredError and Huber'"
                  fieldPath: .until.metric
                - rule: "!has(self.training) || !has(self.training.loss) || !(self.training.loss.type in ['SoftmaxCrossEntropy', 'BinaryCrossEntropy']) || !has(self.evaluation.metrics) || !self.evaluation.metrics.exists(m, m in ['meanAbsoluteError', 'meanSquaredError', 'rootMeanSquaredError', 'r2'])"
                  message: "evaluation.metrics does not match training.loss.type: meanAbsoluteError, meanSquaredError, rootMeanSquaredError, r2 apply to MeanSquaredError and Huber"
                  messageExpression: "'\"' + self.training.loss.type + '\": evaluation.metrics does not match training.loss.type: meanAbsoluteError, meanSquaredError, rootMeanSquaredError, r2 apply to MeanSquaredError and Huber'"
                  fieldPath: .evaluation.metrics
                - rule: "!has(self.until) || (has(self.trainer) && has(self.trainer.container)) || self.until.metric in ['loss', 'accuracy', 'meanAbsoluteError', 'meanSquaredError', 'balancedAccuracy', 'macroF1', 'auc', 'averagePrecision', 'meanIoU', 'dice', 'rootMeanSquaredError', 'r2']"
                  message: until.metric must be one of loss, accuracy, meanAbsoluteError, meanSquaredError, balancedAccuracy, macroF1, auc, averagePrecision, meanIoU, dice, rootMeanSquaredError, r2
                  messageExpression: "'\"' + self.until.metric + '\": until.metric must be one of loss, accuracy, meanAbsoluteError, meanSquaredError, balancedAccuracy, macroF1, auc, averagePrecision, meanIoU, dice, rootMeanSquaredError, r2'"
                  fieldPath: .until.metric
                - rule: "!has(self.trainer) || !has(self.trainer.container) || !has(self.until) || (has(self.evaluation.metrics) && self.until.metric in self.evaluation.metrics) || self.trainer.container.metrics.exists(m, ((has(m.reportAs) && m.reportAs == self.until.metric) || (!has(m.reportAs) && m.name == self.until.metric)) && (has(m.better) || self.until.metric in ['loss', 'accuracy', 'meanAbsoluteError', 'meanSquaredError', 'balancedAccuracy', 'macroF1', 'auc', 'averagePrecision', 'meanIoU', 'dice', 'rootMeanSquaredError', 'r2']))"
                  message: until.metric must be declared in trainer.container.metrics, with better unless it is one of the built-in metrics, or be listed in evaluation.metrics
                  messageExpression: "'\"' + self.until.metric + '\": until.metric must be declared in trainer.container.metrics, with better unless it is one of the built-in metrics, or be listed in evaluation.metrics'"
                  fieldPath: .until.metric
                - rule: "!has(self.trainer) || !has(self.trainer.container) || self.publish != 'BestRound' || has(self.until) || self.trainer.container.metrics.exists(m, ((has(m.reportAs) && m.reportAs == 'loss') || (!has(m.reportAs) && m.name == 'loss')) && true)"
                  message: "BestRound needs a metric: set until.metric, or declare one that is reported as loss in trainer.container.metrics"
                  fieldPath: .publish
                - rule: "!(has(self.trainer) && has(self.trainer.container)) || !has(self.evaluators) || !has(self.evaluators.mustImprove) || !self.evaluators.mustImprove || has(self.until) || self.trainer.container.metrics.exists(m, ((has(m.reportAs) && m.reportAs == 'loss') || (!has(m.reportAs) && m.name == 'loss')) && true)"
                  message: "evaluators.mustImprove needs a metric: set until.metric, or declare one that is reported as loss in trainer.container.metrics"
                  fieldPath: .evaluators.mustImprove
                - rule: "!has(self.personalization) || !has(self.personalization.serve) || self.personalization.serve != 'Personalized' || self.publish != 'Never'"
                  message: "personalization.serve Personalized needs a published version: remove it, or change publish"
                  messageExpression: "'\"' + self.publish + '\": personalization.serve Personalized needs a published version: remove it, or change publish'"
                  fieldPath: .publish
                - rule: "!has(self.personalization) || !has(self.personalization.serve) || self.personalization.serve != 'Personalized' || self.personalization.type != 'Ditto' || !has(self.training) || !has(self.training.adapters)"
                  message: "Ditto models with adapters cannot be served, because the published file has the global adapters merged in: use LocalParameters or remove training.adapters"
                  fieldPath: .personalization.serve
                - rule: "!has(self.participants.overProvision) || self.aggregation.strategy.type != 'FedBuff'"
                  message: "FedBuff already closes a round with fedBuff.bufferSize updates: remove participants.overProvision and raise participants.perRound"
                  fieldPath: .participants.overProvision
                - rule: "!has(self.evaluators) || !self.evaluators.profiles.exists(p, p in self.participants.profiles)"
                  message: "a profile cannot both train and only evaluate: remove it from participants.profiles or from evaluators.profiles"
                  fieldPath: .evaluators.profiles
                - rule: "!has(self.evaluators) || !has(self.privacy) || (has(self.evaluators.unprotected) && self.evaluators.unprotected)"
                  message: "privacy does not cover the evaluators' data, whose exact metrics reach the hub: set evaluators.unprotected to true, or remove evaluators"
                  fieldPath: .evaluators
                - rule: "!has(self.evaluators) || !(has(self.evaluators.mustImprove) && self.evaluators.mustImprove) || self.publish != 'Never'"
                  message: "evaluators.mustImprove decides whether a round is published: remove it, or change publish"
                  messageExpression: "'\"' + self.publish + '\": evaluators.mustImprove decides whether a round is published: remove it, or change publish'"
                  fieldPath: .evaluators.mustImprove
                - rule: "!has(self.aggregation.clipping) || (self.aggregation.strategy.type in ['FedAvg', 'FedAvgM', 'FedAdagrad', 'FedAdam', 'FedYogi', 'FedProx'])"
                  message: "aggregation.clipping needs a strategy that averages the updates: use FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx"
                  messageExpression: "'\"' + self.aggregation.strategy.type + '\": aggregation.clipping needs a strategy that averages the updates: use FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx'"
                  fieldPath: .aggregation.strategy.type
                - rule: "!has(self.aggregation.maxSamples) || (self.aggregation.strategy.type in ['FedAvg', 'FedAvgM', 'FedAdagrad', 'FedAdam', 'FedYogi', 'FedProx'])"
                  message: "aggregation.maxSamples needs a strategy that averages the updates: use FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx"
                  messageExpression: "'\"' + self.aggregation.strategy.type + '\": aggregation.maxSamples needs a strategy that averages the updates: use FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx'"
                  fieldPath: .aggregation.strategy.type
                - rule: "!has(self.privacy) || (!has(self.participants.selection) || self.participants.selection.type != 'Utility')"
                  message: "Utility ranks nodes by their samples and loss, which privacy withholds: use Random"
                  fieldPath: .participants.selection.type
                - rule: "!has(self.privacy) || (!has(self.training) || !has(self.training.classWeights) || self.training.classWeights == 'Equal')"
                  message: "class weights need each node's class counts, which privacy withholds: remove training.classWeights"
                  messageExpression: "'\"' + self.training.classWeights + '\": class weights need each node\\'s class counts, which privacy withholds: remove training.classWeights'"
                  fieldPath: .training.classWeights
                - rule: "!has(self.privacy) || (self.survey.minSamples == 20)"
                  message: "no survey runs with privacy: remove survey"
                  fieldPath: .survey.minSamples
                - rule: "!has(self.privacy) || ((has(self.trainer) && has(self.trainer.container)) || !has(self.until) || self.until.metric in ['loss', 'accuracy', 'meanAbsoluteError', 'meanSquaredError'])"
                  message: "this metric needs statistics that privacy withholds: use loss, accuracy, meanAbsoluteError, meanSquaredError"
                  messageExpression: "'\"' + self.until.metric + '\": this metric needs statistics that privacy withholds: use loss, accuracy, meanAbsoluteError, meanSquaredError'"
                  fieldPath: .until.metric
                - rule: "!has(self.privacy) || (!has(self.evaluation.metrics) || (!(has(self.trainer) && has(self.trainer.container)) && self.evaluation.metrics.all(m, m in ['loss', 'accuracy', 'meanAbsoluteError', 'meanSquaredError'])))"
                  message: "these metrics need statistics that privacy withholds: remove evaluation.metrics; loss, accuracy, meanAbsoluteError, meanSquaredError and a trainer's declared metrics need none"
                  fieldPath: .evaluation.metrics
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || (!has(self.rounds) || self.rounds <= self.privacy.guarantee.maxRounds)"
                  message: "rounds exceeds privacy.guarantee.maxRounds, for which the noise is calibrated: lower it, or create a campaign with a higher maxRounds"
                  fieldPath: .rounds
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || (!has(self.until) || self.until.metric == 'accuracy' || has(self.privacy.guarantee.maxMetric))"
                  message: "noise can hide only a bounded metric: set privacy.guarantee.maxMetric, or use accuracy"
                  messageExpression: "'\"' + self.until.metric + '\": noise can hide only a bounded metric: set privacy.guarantee.maxMetric, or use accuracy'"
                  fieldPath: .until.metric
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || (!has(self.until) || self.until.metric != 'accuracy' || !has(self.privacy.guarantee.maxMetric))"
                  message: "until.metric is accuracy, which is already bounded by 1: remove maxMetric"
                  fieldPath: .privacy.guarantee.maxMetric
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || (!has(self.privacy.guarantee.maxMetric) || (has(self.until) ? self.until.metric : 'loss') == (has(oldSelf.until) ? oldSelf.until.metric : 'loss'))"
                  message: "a guarantee releases the same metric in all rounds (until.metric, or else loss): keep it, or create another FederatedRound"
                  fieldPath: .until.metric
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || (!has(self.evaluation.metrics) || self.evaluation.metrics.all(m, m == (has(self.privacy.guarantee.maxMetric) ? (has(self.until) ? self.until.metric : 'loss') : 'accuracy')))"
                  message: "a guarantee releases one metric (accuracy; with maxMetric, until.metric or else loss): remove evaluation.metrics"
                  fieldPath: .evaluation.metrics
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Nodes' || (has(self.aggregation.clipping))"
                  message: "guarantee type Nodes needs bounded updates: set aggregation.clipping, such as { type: Adaptive }"
                  fieldPath: .aggregation.clipping
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Nodes' || (self.aggregation.strategy.type in ['FedAvg', 'FedAvgM', 'FedAdagrad', 'FedAdam', 'FedYogi', 'FedProx'])"
                  message: "guarantee type Nodes needs a strategy that averages the updates: use FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx"
                  messageExpression: "'\"' + self.aggregation.strategy.type + '\": guarantee type Nodes needs a strategy that averages the updates: use FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx'"
                  fieldPath: .aggregation.strategy.type
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Nodes' || (!has(self.aggregation.maxSamples))"
                  message: "with guarantee type Nodes all updates weigh the same: remove aggregation.maxSamples"
                  fieldPath: .aggregation.maxSamples
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Nodes' || (self.lateUpdates == 'Drop')"
                  message: "with guarantee type Nodes a node may count only once in a merge: use lateUpdates Drop"
                  messageExpression: "'\"' + self.lateUpdates + '\": with guarantee type Nodes a node may count only once in a merge: use lateUpdates Drop'"
                  fieldPath: .lateUpdates
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Nodes' || (!has(self.participants.overProvision))"
                  message: "with guarantee type Nodes one node's speed must not displace the update of another: remove participants.overProvision"
                  fieldPath: .participants.overProvision
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Nodes' || (!has(self.completion.offlineSeconds))"
                  message: "with guarantee type Nodes one node's update must not end the wait for another: remove completion.offlineSeconds"
                  fieldPath: .completion.offlineSeconds
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Nodes' || (self.transfer.upload.codec.type in ['Float32', 'Float16'])"
                  message: "guarantee type Nodes does not cover the size of a compressed update, which is shown per node: use Float32 or Float16"
                  messageExpression: "'\"' + self.transfer.upload.codec.type + '\": guarantee type Nodes does not cover the size of a compressed update, which is shown per node: use Float32 or Float16'"
                  fieldPath: .transfer.upload.codec.type
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Rows' || (!has(self.trainer) || !has(self.trainer.container))"
                  message: "guarantee type Rows needs the DP-SGD of the built-in engine: remove trainer, or use type Nodes or secureAggregation"
                  fieldPath: .trainer
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Rows' || (self.aggregation.strategy.type != 'QFedAvg')"
                  message: "QFedAvg needs each node's training loss, which guarantee type Rows withholds: use another strategy"
                  fieldPath: .aggregation.strategy.type
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Rows' || (!has(self.personalization) || self.personalization.type != 'Ditto')"
                  message: "Ditto reports the metrics of a model trained without noise, which guarantee type Rows does not cover: use LocalParameters"
                  fieldPath: .personalization.type
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Rows' || (!has(self.evaluation.split) || self.evaluation.split == 'Random' || (!(has(self.privacy.guarantee) && has(self.privacy.guarantee.rows) && has(self.privacy.guarantee.rows.samplingRate)) && self.evaluation.split == 'Tail'))"
                  message: "with this split, one row can decide whether others are held out, which rows.samplingRate does not cover: use Random; with rows.groupBy it keeps groups whole"
                  messageExpression: "'\"' + self.evaluation.split + '\": with this split, one row can decide whether others are held out, which rows.samplingRate does not cover: use Random; with rows.groupBy it keeps groups whole'"
                  fieldPath: .evaluation.split
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Rows' || (!(has(self.privacy.guarantee) && has(self.privacy.guarantee.rows) && has(self.privacy.guarantee.rows.samplingRate)) || !has(self.aggregation.maxSamples))"
                  message: "with rows.samplingRate all updates weigh the same: remove aggregation.maxSamples"
                  fieldPath: .aggregation.maxSamples
                - rule: "!has(self.privacy) || !has(self.privacy.guarantee) || self.privacy.guarantee.type != 'Rows' || (!has(self.training) || !has(self.training.device) || self.training.device == 'CPU')"
                  message: "guarantee type Rows trains only on the CPU: remove training.device"
                  messageExpression: "'\"' + self.training.device + '\": guarantee type Rows trains only on the CPU: remove training.device'"
                  fieldPath: .training.device
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || (self.aggregation.strategy.type in ['FedAvg', 'FedAvgM', 'FedAdagrad', 'FedAdam', 'FedYogi', 'FedProx'])"
                  message: "secureAggregation needs a strategy that averages the updates: use FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx"
                  messageExpression: "'\"' + self.aggregation.strategy.type + '\": secureAggregation needs a strategy that averages the updates: use FedAvg, FedAvgM, FedAdagrad, FedAdam, FedYogi, FedProx'"
                  fieldPath: .aggregation.strategy.type
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || (self.hierarchy.type != 'Zones')"
                  message: "edge controllers do not sum masked updates: with secureAggregation, use hierarchy.type Flat"
                  fieldPath: .hierarchy.type
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || (self.lateUpdates == 'Drop')"
                  message: "masks cancel only within one round: with secureAggregation, use lateUpdates Drop"
                  messageExpression: "'\"' + self.lateUpdates + '\": masks cancel only within one round: with secureAggregation, use lateUpdates Drop'"
                  fieldPath: .lateUpdates
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || (self.transfer.upload.codec.type == 'Float32')"
                  message: "masked updates cannot be compressed: with secureAggregation, use Float32"
                  messageExpression: "'\"' + self.transfer.upload.codec.type + '\": masked updates cannot be compressed: with secureAggregation, use Float32'"
                  fieldPath: .transfer.upload.codec.type
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || (!has(self.aggregation.clipping) || self.aggregation.clipping.type != 'Adaptive')"
                  message: "Adaptive needs the norm of each update, which secureAggregation hides: use type Fixed"
                  fieldPath: .aggregation.clipping.type
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || ((has(self.completion.minUpdates) ? self.completion.minUpdates : has(self.participants.perRound) ? self.participants.perRound : 10000) >= self.privacy.secureAggregation.minMembers)"
                  message: completion.minUpdates must be at least privacy.secureAggregation.minMembers (default 5), or a round could start without enough nodes for a group; participants.perRound must allow as many
                  fieldPath: .completion.minUpdates
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || (has(self.aggregation.maxSamples) || has(self.privacy.guarantee))"
                  message: "secureAggregation encodes weights as a share of aggregation.maxSamples: set it to the samples of your largest node, or use guarantee type Nodes"
                  fieldPath: .aggregation.maxSamples
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || (!has(self.aggregation.maxSamples) || self.aggregation.maxSamples <= 1000000)"
                  message: "with secureAggregation, small weights would be rounded away: use a maxSamples of at most 1000000"
                  fieldPath: .aggregation.maxSamples
                - rule: "!has(self.privacy) || !has(self.privacy.secureAggregation) || (!has(self.aggregation.clipping) || self.privacy.secureAggregation.maxChange == 1.0)"
                  message: "aggregation.clipping already bounds each change: remove maxChange"
                  fieldPath: .privacy.secureAggregation.maxChange
              description: Desired state.
            status:
              type: object
              properties:
                observedGeneration:
                  description: metadata.generation that this status was computed for; -1 until first reconciled.
                  type: integer
                  minimum: -1
                observedUid:
                  description: UID of the FederatedRound that this status was written for. After a restore from a backup, it differs from metadata.uid.
                  type: string
                  maxLength: 64
                restarted:
                  description: Why the campaign restarted from round 1. Set only after a restore from a backup.
                  type: string
                  maxLength: 256
                task:
                  description: spec.task.type. Omitted for Training.
                  type: string
                  maxLength: 32
                phase:
                  description: One-word summary of the conditions.
                  type: string
                  maxLength: 32
                attention:
                  description: "ATTENTION column: the most important problem, in a few words for people. Omitted if all is well."
                  type: string
                  maxLength: 120
                settings:
                  type: object
                  properties:
                    minUpdates:
                      description: The quorum of the current or next round.
                      type: integer
                      minimum: 1
                    offlineSeconds:
                      description: completion.offlineSeconds. Omitted if a round waits for an offline node until its deadline.
                      type: integer
                      minimum: 1
                    split:
                      description: evaluation.split. Omitted if Tributary holds out no samples.
                      type: string
                      enum:
                        - Tail
                        - Random
                        - Stratified
                        - Groups
                    loss:
                      description: training.loss.type.
                      type: string
                      enum:
                        - SoftmaxCrossEntropy
                        - BinaryCrossEntropy
                        - MeanSquaredError
                        - Huber
                        - Model
                    gradientClipping:
                      type: object
                      properties:
                        type:
                          type: string
                          enum:
                            - Norm
                            - Value
                          description: "Norm: rescales all gradients by their global norm. Value: clamps each element."
                        maximum:
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 1000000000
                          description: Maximum norm, or maximum absolute value of an element.
                      required:
                        - type
                        - maximum
                      description: training.gradientClipping.
                    serve:
                      description: personalization.serve.
                      type: string
                      enum:
                        - Global
                        - Personalized
                    defaultsOf:
                      description: Set to 0.6 if the campaign, or the one that it retrains, began under that release or an earlier one. It keeps the defaults that it began with.
                      type: string
                      maxLength: 16
                  description: The settings that the campaign uses, whether its spec states them or leaves them open. Those of immutable fields are fixed when round 1 starts.
                round:
                  description: Current or last round; 0 before the first.
                  type: integer
                  minimum: 0
                rounds:
                  description: spec.rounds, for the ROUND column.
                  type: integer
                  minimum: 0
                roundProgress:
                  description: "ROUND column: current and total rounds."
                  type: string
                  maxLength: 32
                updates:
                  description: Updates of the current round.
                  type: object
                  properties:
                    received:
                      type: integer
                      minimum: 0
                      description: Updates accepted in the current round.
                    wanted:
                      type: integer
                      minimum: 0
                      description: Number of updates that the current round expects, normally one per selected node. With overProvision, it expects perRound updates. With FedBuff, it expects bufferSize updates.
                    late:
                      description: Late updates. Omitted if there are none.
                      type: object
                      properties:
                        counted:
                          type: integer
                          minimum: 0
                          description: Number of updates that were trained for an earlier round but count in this one.
                        dropped:
                          type: integer
                          minimum: 0
                          description: Number of nodes whose update, finished or not, was dropped because it was too late.
                      required:
                        - counted
                        - dropped
                  required:
                    - received
                    - wanted
                updatesProgress:
                  description: "UPDATES column: updates received/expected."
                  type: string
                  maxLength: 32
                attempt:
                  description: Number of the round's current attempt, from 1.
                  type: integer
                  minimum: 0
                waitingSince:
                  description: When the campaign began to wait for its model or for nodes. Omitted if it is not waiting.
                  type: string
                  format: date-time
                waitedSeconds:
                  description: Seconds of spec.startDeadlineSeconds that were used up before the time in waitingSince. Waiting for a time window, a data allowance or battery charge does not count.
                  type: integer
                  minimum: 0
                nextStart:
                  description: The earliest time at which the next round can start. Set only while the campaign waits for a time window or for a node's daily data allowance.
                  type: string
                  format: date-time
                roundDeadline:
                  description: Deadline of the current round.
                  type: string
                  format: date-time
                metric:
                  description: "METRIC column: the metric of the last finished round. If the campaign published an earlier round instead, such as the best one, the column shows the metric of that round."
                  type: string
                  maxLength: 32
                metricName:
                  description: Name of the metric in the METRIC column.
                  type: string
                  maxLength: 63
                metricCoverage:
                  description: "COVERAGE column: 3/4 means that METRIC comes from 3 of 4 eligible nodes. Omitted if from all."
                  type: string
                  maxLength: 32
                modelVersion:
                  description: "MODEL column: last version published by this campaign."
                  type: string
                  maxLength: 16
                publishedRound:
                  description: Round that modelVersion was made from.
                  type: integer
                  minimum: 1
                baseVersion:
                  description: Version of the EdgeModel that the campaign started from, or that it evaluates.
                  type: integer
                  minimum: 0
                history:
                  description: The last finished rounds, newest first; the CampaignRecord has older ones.
                  maxItems: 10
                  type: array
                  items:
                    type: object
                    properties:
                      round:
                        type: integer
                        minimum: 1
                        description: Round number, from 1.
                      updates:
                        type: integer
                        minimum: 0
                        description: Number of merged updates. In Evaluation and Statistics tasks, the number of results.
                      wanted:
                        type: integer
                        minimum: 0
                        description: Number of updates that the round expected, normally one per selected node. With overProvision, it expected perRound updates. With FedBuff, it expected bufferSize updates.
                      samples:
                        type: integer
                        minimum: 0
                        description: Number of samples that the merged updates were trained on; 0 if spec.privacy hides it.
                      evaluations:
                        type: integer
                        minimum: 0
                        description: Number of nodes whose evaluations the metrics include.
                      late:
                        description: Late updates. Omitted if there are none.
                        type: object
                        properties:
                          counted:
                            type: integer
                            minimum: 0
                            description: Number of updates that were trained for an earlier round but count in this one.
                          dropped:
                            type: integer
                            minimum: 0
                            description: Number of nodes whose update, finished or not, was dropped because it was too late.
                        required:
                          - counted
                          - dropped
                      metrics:
                        type: object
                        additionalProperties:
                          type: number
                        maxProperties: 64
                        description: Metrics of the merged model over the held-out samples.
                      metricError:
                        description: Standard deviation of the noise added to the metric. Set only with privacy.guarantee.
                        type: number
                        minimum: 0
                      coverage:
                        description: How many nodes the metrics cover. Omitted if they cover all.
                        type: object
                        properties:
                          nodes:
                            type: integer
                            minimum: 0
                            description: Nodes that contributed samples to the metrics.
                          eligible:
                            type: integer
                            minimum: 0
                            description: Nodes that match the campaign, whether selected or not.
                        required:
                          - nodes
                          - eligible
                      evaluators:
                        type: object
                        properties:
                          nodes:
                            type: integer
                            minimum: 0
                            description: Number of evaluators whose samples the metrics cover.
                          expected:
                            type: integer
                            minimum: 0
                            description: Number of evaluators that were expected to send a score.
                          samples:
                            type: integer
                            minimum: 0
                            description: Number of samples that the metrics cover.
                          metrics:
                            type: object
                            additionalProperties:
                              type: number
                            maxProperties: 64
                            description: Metrics of the merged model on the samples of all evaluators together.
                          partial:
                            description: True if an evaluator sent no score, or if an evaluator's data has changed. The campaign then does not use this round's scores for chooseRound or mustImprove.
                            type: boolean
                        required:
                          - nodes
                          - expected
                          - samples
                          - metrics
                        description: The scores of the nodes that only evaluate.
                      clipping:
                        type: object
                        properties:
                          norm:
                            description: Clipping norm. Larger updates were scaled down to it.
                            type: number
                            minimum: 0
                          clipped:
                            type: integer
                            minimum: 0
                            description: Number of clipped updates. Omitted if spec.privacy hides the number.
                          capped:
                            type: integer
                            minimum: 0
                            description: Number of updates whose sample count exceeded maxSamples. Omitted if spec.privacy hides the number.
                        description: Effect of aggregation.clipping and aggregation.maxSamples.
                      trainingLoss:
                        description: Mean of the nodes' loss while training, weighted by samples.
                        type: number
                      trainingMetrics:
                        description: The metrics other than loss that container trainers sent with their updates. Each is a mean over the nodes, weighted by samples.
                        type: object
                        additionalProperties:
                          type: number
                        maxProperties: 64
                      receivedMetrics:
                        description: Metrics of the model that the nodes received, before they trained it. Only container trainers report them, such as NVFlare scripts. Each is a mean over the nodes. A node whose update was late measured the model of an earlier round.
                        type: object
                        additionalProperties:
                          type: number
                        maxProperties: 64
                      cutOff:
                        description: Number of nodes that were still training when the round closed because it had enough updates. Omitted if there are none.
                        type: integer
                        minimum: 1
                      completedAt:
                        type: string
                        format: date-time
                        description: Time the round completed.
                    required:
                      - round
                      - updates
                      - wanted
                      - samples
                      - evaluations
                      - metrics
                      - completedAt
                record:
                  description: Name of the CampaignRecord. Set once the campaign has ended and the record is final.
                  type: string
                  maxLength: 253
                finalSpec:
                  description: Maps each field of the spec to a hash of the value that it had when the campaign ended. The operator uses the hashes to detect later edits.
                  type: object
                  additionalProperties:
                    type: string
                    maxLength: 16
                  maxProperties: 64
                  x-kubernetes-map-type: atomic
                privacy:
                  type: object
                  properties:
                    guarantee:
                      type: object
                      properties:
                        type:
                          type: string
                          maxLength: 32
                          description: "What is protected: Nodes, Rows, or Groups (if rows.groupBy is set)."
                        groupBy:
                          description: With Groups, the columns that identify a protected group.
                          maxItems: 8
                          type: array
                          items:
                            type: string
                            maxLength: 256
                        spentEpsilon:
                          type: number
                          minimum: 0
                          description: Privacy loss (epsilon) of the rounds so far, rounded up.
                        spentRounds:
                          type: integer
                          minimum: 0
                          description: Number of rounds that count toward spentEpsilon. With type Nodes, a round counts once the hub merges it. With Rows or Groups, it counts once the hub assigns it to the nodes.
                        epsilon:
                          type: number
                          description: "The spec's epsilon: the privacy loss after maxRounds rounds."
                        delta:
                          type: number
                          description: The spec's delta. It applies to both epsilon and spentEpsilon.
                        noiseMultiplier:
                          type: number
                          description: Standard deviation of the noise, as a multiple of the clipping norm. With type Nodes, the noise is added once per round. With Rows or Groups, it is added in each training step.
                      required:
                        - type
                        - spentEpsilon
                        - spentRounds
                        - epsilon
                        - delta
                        - noiseMultiplier
                      description: Privacy loss of this campaign alone. For the total of several campaigns, see the EdgeModel's versions or a PrivacyBudget.
                    secureAggregation:
                      description: The groups of nodes that mask their updates together in the current round.
                      type: object
                      properties:
                        groups:
                          maxItems: 32
                          type: array
                          items:
                            type: object
                            properties:
                              state:
                                type: string
                                maxLength: 32
                                description: A group passes through Sharing (members exchange secrets), Sending (they upload masked updates) and Unmasking, and ends as Summed. It can instead end as Dissolved (too few members or too little time remained), NotOpened (unmasking failed) or Rejected (the sum is implausible).
                              members:
                                type: integer
                                minimum: 0
                                description: Nodes in the group.
                              counted:
                                type: integer
                                minimum: 0
                                description: Members whose updates are in the group's sum.
                              clampedValues:
                                type: integer
                                minimum: 0
                                description: Number of parameter changes that exceeded maxChange and were cut to it. If this field appears, maxChange is too small. Omitted if the number is 0, or if privacy.guarantee hides it.
                            required:
                              - state
                              - members
                              - counted
                          description: The newest groups, oldest first.
                        ungrouped:
                          type: integer
                          minimum: 0
                          description: Nodes that have trained and wait for a group.
                      required:
                        - groups
                        - ungrouped
                  description: State of the protections in spec.privacy or, for trees, of the masking of histograms.
                evaluation:
                  type: object
                  properties:
                    round:
                      type: integer
                      minimum: 0
                      description: The round that was evaluated.
                    evaluations:
                      type: integer
                      minimum: 0
                      description: Number of nodes that evaluated the round.
                    metrics:
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                      description: All scalar metrics.
                    metricError:
                      description: Standard deviation of the noise added to the metric. Set only with privacy.guarantee.
                      type: number
                      minimum: 0
                    coverage:
                      description: How many nodes the metrics cover. Omitted if they cover all.
                      type: object
                      properties:
                        nodes:
                          type: integer
                          minimum: 0
                          description: Nodes that contributed samples to the metrics.
                        eligible:
                          type: integer
                          minimum: 0
                          description: Nodes that match the campaign, whether selected or not.
                      required:
                        - nodes
                        - eligible
                    nodes:
                      type: integer
                      minimum: 0
                      description: "Number of nodes that sent statistics: the counts and sums that metrics such as macroF1 and auc are computed from. Such metrics cover only these nodes."
                    samples:
                      type: integer
                      minimum: 0
                      description: Number of samples evaluated by the nodes that sent statistics.
                    withheld:
                      description: Number of nodes that metrics such as macroF1 leave out, by reason. These nodes did not send the counts and sums that such metrics need. The reasons are TooFewSamples, NotFinite, Inconsistent, NotSent, Invalid, NotSupported, NoPredictions and Other.
                      type: object
                      additionalProperties:
                        type: integer
                        minimum: 0
                      maxProperties: 16
                    baseline:
                      description: A trivial predictor that the model should beat.
                      type: object
                      properties:
                        type:
                          type: string
                          maxLength: 63
                          description: MostFrequentClass, Mean, or NoChange (repeats the last known value).
                        metrics:
                          type: object
                          additionalProperties:
                            type: number
                          maxProperties: 64
                          description: The baseline's metrics, computed on the same samples as the model's metrics. They never include loss. For type Mean, they also lack meanAbsoluteError.
                      required:
                        - type
                        - metrics
                    classes:
                      description: Metrics of the first 100 classes.
                      maxItems: 100
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 256
                            description: Name of the class, or its index if classes have no names.
                          support:
                            type: integer
                            minimum: 0
                            description: Number of evaluated labels that belong to this class.
                          precision:
                            description: Share of the predictions of this class that were correct. Omitted if it was never predicted.
                            type: number
                          recall:
                            description: Share of this class's labels that were predicted correctly. Omitted if there are none.
                            type: number
                        required:
                          - name
                          - support
                    confusion:
                      description: Confusion matrix. Omitted for more than 32 classes.
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          label:
                            type: string
                            maxLength: 256
                            description: Name of the class, or its index if classes have no names.
                          predicted:
                            maxItems: 32
                            type: array
                            items:
                              type: integer
                              minimum: 0
                            description: How often this row's class was predicted as each class. The counts follow the row order.
                        required:
                          - label
                          - predicted
                    spread:
                      description: How metrics vary between the nodes.
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          metric:
                            type: string
                            maxLength: 63
                            description: Name of the metric.
                          worst:
                            type: object
                            properties:
                              node:
                                type: string
                                maxLength: 253
                                description: Name of the node.
                              value:
                                type: number
                                description: The metric on this node.
                            required:
                              - node
                              - value
                            description: The worst node.
                          median:
                            type: object
                            properties:
                              node:
                                type: string
                                maxLength: 253
                                description: Name of the node.
                              value:
                                type: number
                                description: The metric on this node.
                            required:
                              - node
                              - value
                            description: The median node.
                          best:
                            type: object
                            properties:
                              node:
                                type: string
                                maxLength: 253
                                description: Name of the node.
                              value:
                                type: number
                                description: The metric on this node.
                            required:
                              - node
                              - value
                            description: The best node.
                        required:
                          - metric
                          - worst
                          - median
                          - best
                    anomalyThreshold:
                      description: A sample whose anomaly score is above this threshold is an anomaly. If the EdgeModel's anomalyQuantile is 0.99, the threshold is the 99th percentile of the held-out samples' scores. It is an estimate, and at most 0.6 % too high.
                      type: number
                    notes:
                      description: Metrics that are undefined or omitted, and why.
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        maxLength: 512
                  required:
                    - round
                    - evaluations
                    - metrics
                    - nodes
                    - samples
                  description: Detailed results of the newest evaluated round. If the campaign published an earlier round instead, such as the best one or the last before training diverged, this field describes that round.
                evaluators:
                  type: object
                  properties:
                    nodes:
                      type: integer
                      minimum: 0
                      description: Number of evaluators whose samples the metrics cover.
                    expected:
                      type: integer
                      minimum: 0
                      description: Number of evaluators that were expected to send a score.
                    samples:
                      type: integer
                      minimum: 0
                      description: Number of samples that the metrics cover.
                    metrics:
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                      description: Metrics of the merged model on the samples of all evaluators together.
                    partial:
                      description: True if an evaluator sent no score, or if an evaluator's data has changed. The campaign then does not use this round's scores for chooseRound or mustImprove.
                      type: boolean
                    round:
                      type: integer
                      minimum: 0
                      description: The round that was scored.
                    metricName:
                      type: string
                      maxLength: 63
                      description: "The metric for comparisons: until.metric if set, else loss."
                    base:
                      description: Metrics of the campaign's starting version, on the same samples.
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                    improved:
                      description: Whether the round beats the starting version on metricName. Unset if either has no score.
                      type: boolean
                    choseRound:
                      description: True if the evaluators' scores were used to pick the best round or to decide when to stop (spec.evaluators.chooseRound). The scores are then slightly optimistic.
                      type: boolean
                    skipped:
                      description: Number of rows or samples that the evaluators skipped, by reason, as in status.data.skipped.
                      type: object
                      additionalProperties:
                        type: integer
                        minimum: 0
                      maxProperties: 64
                    notes:
                      description: Notes on the evaluators' data, and on metrics that could not be computed.
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        maxLength: 512
                  required:
                    - nodes
                    - expected
                    - samples
                    - metrics
                    - round
                    - metricName
                  description: The evaluators' scores for the newest finished round. If the campaign has chosen an earlier round as its result, the scores are for the chosen round.
                initial:
                  type: object
                  properties:
                    evaluations:
                      type: integer
                      minimum: 0
                      description: Number of nodes whose evaluations the metrics include.
                    metrics:
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                      description: All scalar metrics.
                    coverage:
                      description: How many nodes the metrics cover. Omitted if they cover all.
                      type: object
                      properties:
                        nodes:
                          type: integer
                          minimum: 0
                          description: Nodes that contributed samples to the metrics.
                        eligible:
                          type: integer
                          minimum: 0
                          description: Nodes that match the campaign, whether selected or not.
                      required:
                        - nodes
                        - eligible
                  required:
                    - evaluations
                    - metrics
                  description: Evaluation of the model before round 1.
                comparison:
                  type: object
                  properties:
                    round:
                      type: integer
                      minimum: 0
                      description: The round that was compared.
                    nodes:
                      type: integer
                      minimum: 0
                      description: Number of nodes that evaluated both models on the same samples. 0 if no comparison exists.
                    samples:
                      type: integer
                      minimum: 0
                      description: Number of these samples. Omitted under `privacy`.
                    metrics:
                      description: Metrics of the round's model.
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                    base:
                      description: Metrics of the version that the campaign started from.
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                    worseMetric:
                      description: "Set if the round is clearly worse: the metric that shows it."
                      type: string
                      maxLength: 63
                    message:
                      description: Why no comparison exists, or what it leaves out.
                      type: string
                      maxLength: 512
                  required:
                    - round
                    - nodes
                  description: Compares the campaign's result so far with the version that it started from, on the participants' held-out samples. A clearly worse result is not published.
                best:
                  type: object
                  properties:
                    round:
                      type: integer
                      minimum: 1
                      description: Number of the best round. In a tie, the earliest round wins.
                    metricName:
                      type: string
                      maxLength: 63
                      description: "The metric that ranks rounds: until.metric if set, else loss."
                    metrics:
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                      description: All scalar metrics of this round, on the held-out samples.
                    chosenBy:
                      description: Set to Evaluators if the evaluators' scores chose the round. Otherwise omitted.
                      type: string
                      maxLength: 32
                    metricError:
                      description: Standard deviation of the noise added to the metric. Set only with privacy.guarantee.
                      type: number
                      minimum: 0
                    coverage:
                      description: How many nodes the metrics cover. Omitted if they cover all.
                      type: object
                      properties:
                        nodes:
                          type: integer
                          minimum: 0
                          description: Nodes that contributed samples to the metrics.
                        eligible:
                          type: integer
                          minimum: 0
                          description: Nodes that match the campaign, whether selected or not.
                      required:
                        - nodes
                        - eligible
                  required:
                    - round
                    - metricName
                    - metrics
                  description: The best round so far.
                heldOutChangedIn:
                  type: integer
                  minimum: 1
                  description: The first round in which a node's held-out samples had changed. If this field is set, the metrics of different rounds are not comparable, so no round counts as the best.
                statistics:
                  type: object
                  properties:
                    nodes:
                      type: integer
                      minimum: 0
                      description: Nodes that responded.
                    rows:
                      type: integer
                      minimum: 0
                      description: Number of rows on the nodes that responded.
                    suppressedRows:
                      type: integer
                      minimum: 0
                      description: Rows left out of all statistics, because their node or group had too few rows.
                    suppressedShare:
                      type: number
                      description: Share of all values, from 0 to 1, that nodes suppressed or withheld to protect single rows.
                    columns:
                      maxItems: 64
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 256
                            description: Name of the column.
                          count:
                            type: integer
                            minimum: 0
                            description: Number of values that are not missing.
                          missing:
                            type: integer
                            minimum: 0
                            description: Number of missing values.
                          mean:
                            description: Mean of the values. Omitted, like `deviation`, if nodes withheld over half of them (withheldFromMean).
                            type: number
                          deviation:
                            description: Sample standard deviation.
                            type: number
                          withheldFromMean:
                            type: integer
                            minimum: 0
                            description: Number of values that nodes left out of the mean and standard deviation, so as not to reveal single values.
                          histogram:
                            description: Number of values per bin or category.
                            maxItems: 128
                            type: array
                            items:
                              type: integer
                              minimum: 0
                          below:
                            type: integer
                            minimum: 0
                            description: Number of values below the first bin.
                          above:
                            type: integer
                            minimum: 0
                            description: Number of values above the last bin.
                          other:
                            type: integer
                            minimum: 0
                            description: Number of values in none of the listed categories.
                          suppressed:
                            type: integer
                            minimum: 0
                            description: Number of values left out of the histogram and quantiles, because their bin or category had too few rows on a node.
                          quantiles:
                            description: Quantiles, estimated from the histogram.
                            maxItems: 16
                            type: array
                            items:
                              type: object
                              properties:
                                quantile:
                                  type: number
                                  description: The requested quantile.
                                value:
                                  description: Estimate of the quantile, interpolated within its bin. Omitted if the quantile may lie outside the bins or among the suppressed values.
                                  type: number
                              required:
                                - quantile
                          binEdges:
                            description: Edges of the bins, in ascending order.
                            minItems: 2
                            maxItems: 129
                            type: array
                            items:
                              type: number
                              minimum: -1000000000000000000
                              maximum: 1000000000000000000
                          categories:
                            description: The categories, in the order of the histogram.
                            minItems: 2
                            maxItems: 128
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 64
                        required:
                          - name
                          - count
                          - missing
                      description: Statistics of each column over all nodes.
                    groups:
                      description: Statistics for each category of groupBy.
                      maxItems: 33
                      type: array
                      items:
                        type: object
                        properties:
                          category:
                            description: The group's value in the groupBy column. Omitted for the group of all rows whose value is not in groupBy.categories.
                            type: string
                            maxLength: 64
                          rows:
                            type: integer
                            minimum: 0
                            description: Number of rows that nodes reported for the group.
                          columns:
                            maxItems: 64
                            type: array
                            items:
                              type: object
                              properties:
                                name:
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                  description: Name of the column.
                                count:
                                  type: integer
                                  minimum: 0
                                  description: Number of values that are not missing.
                                missing:
                                  type: integer
                                  minimum: 0
                                  description: Number of missing values.
                                mean:
                                  description: Mean of the values. Omitted, like `deviation`, if nodes withheld over half of them (withheldFromMean).
                                  type: number
                                deviation:
                                  description: Sample standard deviation.
                                  type: number
                                withheldFromMean:
                                  type: integer
                                  minimum: 0
                                  description: Number of values that nodes left out of the mean and standard deviation, so as not to reveal single values.
                                histogram:
                                  description: Number of values per bin or category.
                                  maxItems: 128
                                  type: array
                                  items:
                                    type: integer
                                    minimum: 0
                                below:
                                  type: integer
                                  minimum: 0
                                  description: Number of values below the first bin.
                                above:
                                  type: integer
                                  minimum: 0
                                  description: Number of values above the last bin.
                                other:
                                  type: integer
                                  minimum: 0
                                  description: Number of values in none of the listed categories.
                                suppressed:
                                  type: integer
                                  minimum: 0
                                  description: Number of values left out of the histogram and quantiles, because their bin or category had too few rows on a node.
                                quantiles:
                                  description: Quantiles, estimated from the histogram.
                                  maxItems: 16
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      quantile:
                                        type: number
                                        description: The requested quantile.
                                      value:
                                        description: Estimate of the quantile, interpolated within its bin. Omitted if the quantile may lie outside the bins or among the suppressed values.
                                        type: number
                                    required:
                                      - quantile
                              required:
                                - name
                                - count
                                - missing
                            description: Statistics of each column.
                        required:
                          - rows
                          - columns
                    zones:
                      description: The same statistics for each zone. Omitted if no node has a zone label.
                      maxItems: 100
                      type: array
                      items:
                        type: object
                        properties:
                          zone:
                            type: string
                            maxLength: 63
                            description: Zone name; empty for nodes without one.
                          nodes:
                            type: integer
                            minimum: 0
                            description: Nodes that responded.
                          rows:
                            type: integer
                            minimum: 0
                            description: Number of rows on the nodes that responded.
                          suppressedRows:
                            type: integer
                            minimum: 0
                            description: Rows left out of all statistics, because their node or group had too few rows.
                          suppressedShare:
                            type: number
                            description: Share of all values, from 0 to 1, that nodes suppressed or withheld to protect single rows.
                          columns:
                            maxItems: 64
                            type: array
                            items:
                              type: object
                              properties:
                                name:
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                  description: Name of the column.
                                count:
                                  type: integer
                                  minimum: 0
                                  description: Number of values that are not missing.
                                missing:
                                  type: integer
                                  minimum: 0
                                  description: Number of missing values.
                                mean:
                                  description: Mean of the values. Omitted, like `deviation`, if nodes withheld over half of them (withheldFromMean).
                                  type: number
                                deviation:
                                  description: Sample standard deviation.
                                  type: number
                                withheldFromMean:
                                  type: integer
                                  minimum: 0
                                  description: Number of values that nodes left out of the mean and standard deviation, so as not to reveal single values.
                                histogram:
                                  description: Number of values per bin or category.
                                  maxItems: 128
                                  type: array
                                  items:
                                    type: integer
                                    minimum: 0
                                below:
                                  type: integer
                                  minimum: 0
                                  description: Number of values below the first bin.
                                above:
                                  type: integer
                                  minimum: 0
                                  description: Number of values above the last bin.
                                other:
                                  type: integer
                                  minimum: 0
                                  description: Number of values in none of the listed categories.
                                suppressed:
                                  type: integer
                                  minimum: 0
                                  description: Number of values left out of the histogram and quantiles, because their bin or category had too few rows on a node.
                                quantiles:
                                  description: Quantiles, estimated from the histogram.
                                  maxItems: 16
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      quantile:
                                        type: number
                                        description: The requested quantile.
                                      value:
                                        description: Estimate of the quantile, interpolated within its bin. Omitted if the quantile may lie outside the bins or among the suppressed values.
                                        type: number
                                    required:
                                      - quantile
                              required:
                                - name
                                - count
                                - missing
                            description: Statistics of each column.
                          groups:
                            description: Statistics for each category of groupBy.
                            maxItems: 33
                            type: array
                            items:
                              type: object
                              properties:
                                category:
                                  description: The group's value in the groupBy column. Omitted for the group of all rows whose value is not in groupBy.categories.
                                  type: string
                                  maxLength: 64
                                rows:
                                  type: integer
                                  minimum: 0
                                  description: Number of rows that nodes reported for the group.
                                columns:
                                  maxItems: 64
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      name:
                                        type: string
                                        minLength: 1
                                        maxLength: 256
                                        description: Name of the column.
                                      count:
                                        type: integer
                                        minimum: 0
                                        description: Number of values that are not missing.
                                      missing:
                                        type: integer
                                        minimum: 0
                                        description: Number of missing values.
                                      mean:
                                        description: Mean of the values. Omitted, like `deviation`, if nodes withheld over half of them (withheldFromMean).
                                        type: number
                                      deviation:
                                        description: Sample standard deviation.
                                        type: number
                                      withheldFromMean:
                                        type: integer
                                        minimum: 0
                                        description: Number of values that nodes left out of the mean and standard deviation, so as not to reveal single values.
                                      histogram:
                                        description: Number of values per bin or category.
                                        maxItems: 128
                                        type: array
                                        items:
                                          type: integer
                                          minimum: 0
                                      below:
                                        type: integer
                                        minimum: 0
                                        description: Number of values below the first bin.
                                      above:
                                        type: integer
                                        minimum: 0
                                        description: Number of values above the last bin.
                                      other:
                                        type: integer
                                        minimum: 0
                                        description: Number of values in none of the listed categories.
                                      suppressed:
                                        type: integer
                                        minimum: 0
                                        description: Number of values left out of the histogram and quantiles, because their bin or category had too few rows on a node.
                                      quantiles:
                                        description: Quantiles, estimated from the histogram.
                                        maxItems: 16
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            quantile:
                                              type: number
                                              description: The requested quantile.
                                            value:
                                              description: Estimate of the quantile, interpolated within its bin. Omitted if the quantile may lie outside the bins or among the suppressed values.
                                              type: number
                                          required:
                                            - quantile
                                    required:
                                      - name
                                      - count
                                      - missing
                                  description: Statistics of each column.
                              required:
                                - rows
                                - columns
                        required:
                          - zone
                          - nodes
                          - rows
                          - suppressedRows
                          - suppressedShare
                          - columns
                    omittedZones:
                      type: integer
                      minimum: 0
                      description: Number of zones that are not listed, because the status would be too large. The overall statistics include their data.
                  required:
                    - nodes
                    - rows
                    - suppressedRows
                    - suppressedShare
                    - columns
                  description: Result of a Statistics task.
                outliers:
                  maxItems: 50
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 253
                        description: Name of the node.
                      round:
                        type: integer
                        minimum: 0
                        description: Round in which the node stood out.
                      message:
                        type: string
                        maxLength: 512
                        description: How it differs from the other nodes.
                    required:
                      - node
                      - round
                      - message
                  description: Nodes whose update, loss or surveyed values are far from those of the others. Check their data.
                participants:
                  description: Nodes that need attention, each with a reason. The list covers nodes that are not eligible, and participants of the current round that have a problem.
                  maxItems: 50
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 253
                        description: Name of the node.
                      reason:
                        type: string
                        maxLength: 64
                        description: Why the node needs attention, in CamelCase; docs/reference/api.md lists the reasons.
                      message:
                        type: string
                        maxLength: 512
                        description: Human-readable details.
                      details:
                        description: The facts of the message, in machine-readable form.
                        type: object
                        properties:
                          cause:
                            description: Why the pod or its trainer fails, such as ImagePullBackOff.
                            type: string
                            maxLength: 64
                          isOffline:
                            description: True if the node is not Ready; false if unschedulable.
                            type: boolean
                          isSite:
                            description: Whether the node is a Site, which has no pods.
                            type: boolean
                          hasTrainerLog:
                            description: True if the container trainer's log has the details.
                            type: boolean
                    required:
                      - node
                      - reason
                      - message
                excluded:
                  description: Maps each reason for leaving nodes out of rounds to the number of such nodes. The reasons are TooSlow, DataAllowanceUsed, LowCharge, OutsideWindow, TooManyRefusals, AwaitingApproval, SiteRefused and ReleaseTooOld.
                  type: object
                  additionalProperties:
                    type: integer
                    minimum: 1
                  maxProperties: 8
                survey:
                  type: object
                  properties:
                    nodes:
                      type: integer
                      minimum: 0
                      description: Nodes that reported statistics.
                    samples:
                      type: integer
                      minimum: 0
                      description: Total training samples.
                    columns:
                      maxItems: 100
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 256
                            description: Name of the column.
                          mean:
                            type: number
                            description: Mean of all values.
                          deviation:
                            type: number
                            description: Standard deviation of all values.
                          missing:
                            type: string
                            maxLength: 8
                            description: Percentage of missing values.
                          coarseNodes:
                            description: Number of nodes that rounded their mean and deviation, so as not to reveal a single value.
                            type: integer
                            minimum: 1
                        required:
                          - name
                          - mean
                          - deviation
                          - missing
                      description: The first 100 input columns.
                    label:
                      description: Statistics of the labels. Set only if the EdgeModel scales its output with Standard.
                      type: object
                      properties:
                        mean:
                          type: number
                          description: Mean of all values.
                        deviation:
                          type: number
                          description: Standard deviation of all values.
                        coarseNodes:
                          description: Number of nodes that rounded their mean and deviation, so as not to reveal a single value.
                          type: integer
                          minimum: 1
                      required:
                        - mean
                        - deviation
                    classes:
                      description: The first 100 classes that the EdgeModel declares.
                      maxItems: 100
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 256
                            description: Name of the class.
                          samples:
                            type: integer
                            minimum: 0
                            description: Training samples in the class.
                        required:
                          - name
                          - samples
                  required:
                    - nodes
                    - samples
                    - columns
                  description: Statistics of the data on all nodes. Omitted if no survey ran.
                data:
                  type: object
                  properties:
                    nodes:
                      type: integer
                      minimum: 1
                      description: Number of reporting nodes.
                    rows:
                      type: integer
                      minimum: 0
                      description: Number of rows read.
                    samples:
                      type: integer
                      minimum: 0
                      description: Samples built from these rows, including held-out ones.
                    skipped:
                      description: Skipped lines, rows, samples and files, by reason. docs/reference/formats.md#skipped-data lists the reasons.
                      type: object
                      additionalProperties:
                        type: integer
                        minimum: 0
                      maxProperties: 64
                    notes:
                      description: The nodes' most frequent notes on their data.
                      maxItems: 10
                      type: array
                      items:
                        type: object
                        properties:
                          message:
                            type: string
                            maxLength: 512
                            description: A warning about a node's data, or a guess made in reading it.
                          count:
                            type: integer
                            minimum: 1
                            description: Number of nodes with this note.
                          node:
                            type: string
                            maxLength: 253
                            description: The first node with this note, in order of name.
                        required:
                          - message
                          - count
                          - node
                    droppingNodes:
                      description: How many nodes skip more than 1 % of their data.
                      type: integer
                      minimum: 1
                    dropping:
                      description: The first 50 nodes counted in droppingNodes.
                      maxItems: 50
                      type: array
                      items:
                        type: object
                        properties:
                          node:
                            type: string
                            maxLength: 253
                            description: Name of the node.
                          message:
                            type: string
                            maxLength: 512
                            description: The share of data that the node skipped, with counts by reason.
                        required:
                          - node
                          - message
                  required:
                    - nodes
                    - rows
                    - samples
                  description: How much data the nodes of recent rounds read and skipped. Reported with each evaluation.
                trainedOn:
                  description: Accelerators that nodes used in recent rounds. Set only if training.device is GPU or Auto.
                  maxItems: 8
                  type: array
                  items:
                    type: object
                    properties:
                      device:
                        type: string
                        maxLength: 16
                        description: CPU or GPU.
                      reason:
                        type: string
                        maxLength: 63
                        description: "Why the nodes use this accelerator. Requested: training.device names it. Faster: it won the node's benchmark. NoGpu: the pod has no GPU. GpuFailed: the GPU fails with this model."
                      count:
                        type: integer
                        minimum: 1
                        description: Number of nodes that use this accelerator for this reason.
                      nodes:
                        maxItems: 50
                        type: array
                        items:
                          type: string
                          maxLength: 253
                        description: The first 50 of these nodes, by name.
                      message:
                        type: string
                        maxLength: 512
                        description: "Details from the first node in `nodes`: why it cannot use a GPU, or how long a training step takes on its GPU and CPU. Also lists the ONNX operators that fall back to the CPU."
                    required:
                      - device
                      - reason
                      - count
                      - nodes
                      - message
                zonesProgress:
                  description: "ZONES column: 2/3 means that 3 zones have eligible nodes, and that 2 of them have an edge controller that accepts updates."
                  type: string
                  maxLength: 32
                tiers:
                  description: Zones and their edge controllers. Omitted if spec.hierarchy is Flat.
                  maxItems: 100
                  type: array
                  items:
                    type: object
                    properties:
                      zone:
                        type: string
                        maxLength: 63
                        description: "Zone name: the value of the node label."
                      state:
                        type: string
                        maxLength: 64
                        description: State of the edge controller, in CamelCase; docs/reference/api.md lists the states.
                      node:
                        type: string
                        maxLength: 253
                        description: Node that runs the controller; empty if there is none.
                      pod:
                        type: string
                        maxLength: 253
                        description: The controller's pod; empty if there is none.
                      podUid:
                        description: UID of the controller's pod. Set once the pod exists, and cleared when the campaign ends.
                        type: string
                        maxLength: 64
                      epoch:
                        type: integer
                        minimum: 0
                        description: Number of edge controllers that this zone has had. Only the newest one is used.
                      placedAt:
                        description: When the zone's latest controller was placed.
                        type: string
                        format: date-time
                      received:
                        type: integer
                        minimum: 0
                        description: Updates that the controller has accepted in the current round.
                      wanted:
                        type: integer
                        minimum: 0
                        description: Nodes of the zone selected for the current round.
                      message:
                        description: Human-readable details of a problem.
                        type: string
                        maxLength: 512
                    required:
                      - zone
                      - state
                      - node
                      - pod
                      - epoch
                      - received
                      - wanted
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - zone
                rejections:
                  maxItems: 50
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 253
                        description: Name of the node.
                      count:
                        type: integer
                        description: Number of its updates that were rejected in this campaign.
                      round:
                        type: integer
                        description: Round of its last rejected update.
                      reason:
                        type: string
                        maxLength: 64
                        description: Why its last update was rejected, in CamelCase.
                      message:
                        type: string
                        maxLength: 512
                        description: Human-readable details.
                    required:
                      - node
                      - count
                      - round
                      - reason
                      - message
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - node
                  description: The 50 nodes with the most rejected updates. Only rejections that were the node's fault count.
                refusedUpdates:
                  description: Updates that the hub refused because it had already accepted a different update from the same node for that round. The newest comes first. A node is listed at most once per round.
                  maxItems: 10
                  type: array
                  items:
                    type: object
                    properties:
                      round:
                        type: integer
                        minimum: 1
                        description: Round of the update.
                      node:
                        type: string
                        maxLength: 253
                        description: Name of the node.
                      acceptedDigest:
                        type: string
                        maxLength: 80
                        description: SHA-256 of the accepted update.
                      refusedDigest:
                        type: string
                        maxLength: 80
                        description: SHA-256 of the rejected update.
                    required:
                      - round
                      - node
                      - acceptedDigest
                      - refusedDigest
                conditions:
                  description: Conditions; docs/reference/api.md lists the types and reasons.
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
                      details:
                        description: The facts of the message, in machine-readable form.
                        type: object
                        properties:
                          scores:
                            description: The scores for which a result was not published.
                            type: object
                            properties:
                              metric:
                                type: string
                                maxLength: 63
                                description: Name of the metric.
                              value:
                                type: number
                                description: Score of the result.
                              base:
                                type: number
                                description: Score of the version that the campaign started from.
                              baseVersion:
                                type: integer
                                description: That version.
                            required:
                              - metric
                              - value
                              - base
                              - baseVersion
                          cause:
                            description: The EdgeModel's reason, or the reason of the wait that timed out.
                            type: string
                            maxLength: 64
                          node:
                            description: The first node that the message blames.
                            type: string
                            maxLength: 253
                          matchingNodes:
                            description: Nodes that the selectors match.
                            type: integer
                          receivedUpdates:
                            description: Updates that the failed attempt received.
                            type: integer
                          requiredUpdates:
                            description: Updates that a round needs.
                            type: integer
                          disconnected:
                            description: Disconnected nodes that the open round or the deletion waits for.
                            type: object
                            properties:
                              nodes:
                                maxItems: 3
                                type: array
                                items:
                                  type: string
                                  maxLength: 253
                                description: The first nodes, by name.
                              count:
                                type: integer
                                description: Number of disconnected nodes.
                              until:
                                type: string
                                format: date-time
                                description: When the round stops waiting for them.
                              areNeeded:
                                type: boolean
                                description: Whether the quorum is out of reach without them.
                            required:
                              - nodes
                              - count
                              - until
                              - areNeeded
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: Observed state.
              default:
                observedGeneration: -1
{{- end }}
