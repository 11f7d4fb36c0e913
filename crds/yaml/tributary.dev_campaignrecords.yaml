# Generated from crds/ by `make generate`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: campaignrecords.tributary.dev
spec:
  group: tributary.dev
  scope: Namespaced
  names:
    kind: CampaignRecord
    listKind: CampaignRecordList
    plural: campaignrecords
    singular: campaignrecord
    shortNames:
      - crec
    categories:
      - tributary
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Campaign
          type: string
          jsonPath: .spec.campaign.name
          description: Name of the FederatedRound.
        - name: Outcome
          type: string
          jsonPath: .spec.outcome
          description: How the campaign ended, or Running.
        - name: Rounds
          type: integer
          jsonPath: .spec.roundCounts.finished
          description: Finished rounds.
        - name: Kept
          type: integer
          jsonPath: .spec.roundCounts.kept
          description: Rounds in the record.
        - name: Metric
          type: string
          jsonPath: .spec.metric
          description: Metric of the last round, or of the best round if that was published.
        - name: Model
          type: string
          jsonPath: .spec.campaign.model
          description: Name of the EdgeModel.
        - name: Version
          type: string
          jsonPath: .spec.modelVersion
          description: Last published version.
        - name: Started
          type: date
          jsonPath: .spec.startedAt
          description: Time since the start.
        - name: Metric-Name
          type: string
          jsonPath: .spec.metricName
          description: Name of the metric in the METRIC column.
        - name: Best
          type: integer
          jsonPath: .spec.best.round
          description: The best round.
          priority: 1
        - name: Missing
          type: integer
          jsonPath: .spec.roundCounts.missing
          description: Rounds that were lost before they were recorded.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .spec.reason
          description: Why the campaign ended.
          priority: 1
        - name: Coverage
          type: string
          jsonPath: .spec.metricCoverage
          description: Eligible nodes that METRIC covers, unless it covers all.
      schema:
        openAPIV3Schema:
          type: object
          description: "The history of one campaign: its spec, rounds and outcome. The operator writes it, and it
            outlives the FederatedRound."
          required:
            - spec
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
                formatVersion:
                  type: integer
                  minimum: 1
                  description: "Version of the record's format: 1. The operator never rewrites a record with a newer format than
                    it knows."
                campaign:
                  type: object
                  properties:
                    name:
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: "must be a name: lower-case letters, digits, - and ."
                          messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                      description: Name of the FederatedRound.
                    uid:
                      type: string
                      maxLength: 64
                      description: UID that the campaign had when it ran. A restore does not change it.
                    createdAt:
                      type: string
                      format: date-time
                      description: When the FederatedRound was created.
                    task:
                      type: string
                      maxLength: 32
                      description: Training, Evaluation or Statistics.
                    model:
                      description: Name of the campaign's EdgeModel, which owns the record.
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: "must be a name: lower-case letters, digits, - and ."
                          messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                    copyOf:
                      description: For an automatic retraining, the campaign used as its template.
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: "must be a name: lower-case letters, digits, - and ."
                          messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                    spec:
                      type: object
                      properties: {}
                      x-kubernetes-preserve-unknown-fields: true
                      description: The campaign's last spec, without the fields listed in omittedFields.
                    omittedFields:
                      description: Fields left out of campaign.spec, because they could name a node or hold a secret, or because
                        they were too large.
                      maxItems: 96
                      type: array
                      items:
                        type: string
                        maxLength: 256
                  required:
                    - name
                    - uid
                    - createdAt
                    - task
                    - spec
                  description: The FederatedRound.
                outcome:
                  type: string
                  enum:
                    - Running
                    - Completed
                    - Failed
                    - Deleted
                  description: "How the campaign ended. Running: it has not ended yet, which includes waiting and being
                    suspended. Deleted: it was removed before it ended."
                reason:
                  description: Reason of the campaign's Complete or Failed condition.
                  type: string
                  maxLength: 64
                startedAt:
                  type: string
                  format: date-time
                  description: When round 1 started or, if unknown, campaign.createdAt.
                endedAt:
                  description: When the campaign ended. Omitted while it runs.
                  type: string
                  format: date-time
                updatedAt:
                  type: string
                  format: date-time
                  description: When the operator last wrote the record.
                metric:
                  description: METRIC column, as in the FederatedRound's status.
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
                baseVersion:
                  type: integer
                  minimum: 0
                  description: Version of the EdgeModel that the campaign started from or evaluated.
                modelVersion:
                  description: Last version published, such as v3.
                  type: string
                  maxLength: 16
                publishedRound:
                  description: Round that modelVersion was made from.
                  type: integer
                  minimum: 1
                roundCounts:
                  type: object
                  properties:
                    finished:
                      type: integer
                      minimum: 0
                      description: "All finished rounds: kept + thinned + missing."
                    kept:
                      type: integer
                      minimum: 0
                      description: Rounds in this record.
                    thinned:
                      type: integer
                      minimum: 0
                      description: Rounds that were left out to keep the record within its size limits.
                    missing:
                      type: integer
                      minimum: 0
                      description: Rounds that were lost from the hub and the status before they were recorded.
                    stride:
                      type: integer
                      minimum: 1
                      description: The record keeps every Nth round, where N is this number. It also keeps the first, best and last
                        round.
                  required:
                    - finished
                    - kept
                    - thinned
                    - missing
                    - stride
                  description: How many of the campaign's rounds the record holds, and how many it lacks.
                rounds:
                  maxItems: 500
                  type: array
                  items:
                    type: object
                    properties:
                      round:
                        type: integer
                        minimum: 1
                        description: Round number, from 1.
                      attempts:
                        description: Attempts that the round took, if more than one.
                        type: integer
                        minimum: 2
                      updates:
                        type: integer
                        minimum: 0
                        description: Number of merged updates. In Evaluation and Statistics tasks, the number of results.
                      wanted:
                        type: integer
                        minimum: 0
                        description: Number of updates that the round expected, normally one per selected node. With overProvision, it
                          expected perRound updates. With FedBuff, it expected bufferSize updates.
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
                            description: True if an evaluator sent no score, or if an evaluator's data has changed. The campaign then does
                              not use this round's scores for chooseRound or mustImprove.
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
                            description: Number of updates whose sample count exceeded maxSamples. Omitted if spec.privacy hides the
                              number.
                        description: Effect of aggregation.clipping and aggregation.maxSamples.
                      trainingLoss:
                        description: Mean of the nodes' loss while training, weighted by samples.
                        type: number
                      spread:
                        description: How the metrics in metricName and best.metricName vary by node.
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
                              type: number
                              description: The metric on the worst node.
                            median:
                              type: number
                              description: The metric on the median node.
                            best:
                              type: number
                              description: The metric on the best node.
                          required:
                            - metric
                            - worst
                            - median
                            - best
                      startedAt:
                        description: Start of the round's first attempt.
                        type: string
                        format: date-time
                      completedAt:
                        type: string
                        format: date-time
                        description: Time the round completed.
                      bytesUp:
                        type: integer
                        minimum: 0
                        description: Bytes of the merged updates, as sent to the hub. A zone's sum is one update.
                      bytesDown:
                        type: integer
                        minimum: 0
                        description: Bytes that the hub sent to the campaign's pods since the previous round. Unset if the hub
                          restarted meanwhile.
                      totalBytesUp:
                        type: integer
                        minimum: 0
                        description: Sum of bytesUp up to this round, including rounds not listed here.
                      totalBytesDown:
                        type: integer
                        minimum: 0
                        description: Sum of bytesDown up to this round, including rounds not listed here.
                      totalSeconds:
                        description: Total duration of this round and all earlier ones, without the pauses between rounds.
                        type: number
                        minimum: 0
                      partialTotals:
                        description: True if totalBytesUp, totalBytesDown and totalSeconds may be too low, because the hub restarted
                          or did not log some earlier rounds.
                        type: boolean
                    required:
                      - round
                      - updates
                      - wanted
                      - samples
                      - evaluations
                      - metrics
                      - completedAt
                  description: The recorded rounds, oldest first.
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
                      description: Number of rounds that count toward spentEpsilon. With type Nodes, a round counts once the hub
                        merges it. With Rows or Groups, it counts once the hub assigns it to the nodes.
                    epsilon:
                      type: number
                      description: "The spec's epsilon: the privacy loss after maxRounds rounds."
                    delta:
                      type: number
                      description: The spec's delta. It applies to both epsilon and spentEpsilon.
                    noiseMultiplier:
                      type: number
                      description: Standard deviation of the noise, as a multiple of the clipping norm. With type Nodes, the noise
                        is added once per round. With Rows or Groups, it is added in each training step.
                  required:
                    - type
                    - spentEpsilon
                    - spentRounds
                    - epsilon
                    - delta
                    - noiseMultiplier
                  description: Privacy loss of this campaign alone. For the total of several campaigns, see the EdgeModel's
                    versions or a PrivacyBudget.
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
                baseline:
                  description: A trivial predictor that the model should beat, with its most recent metrics.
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
                      description: The baseline's metrics, computed on the same samples as the model's metrics. They never include
                        loss. For type Mean, they also lack meanAbsoluteError.
                  required:
                    - type
                    - metrics
                evaluators:
                  description: The evaluators' scores, as in the FederatedRound's status.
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
                      description: True if an evaluator sent no score, or if an evaluator's data has changed. The campaign then does
                        not use this round's scores for chooseRound or mustImprove.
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
                      description: True if the evaluators' scores were used to pick the best round or to decide when to stop
                        (spec.evaluators.chooseRound). The scores are then slightly optimistic.
                      type: boolean
                    skipped:
                      description: Number of rows or samples that the evaluators skipped, by reason, as in status.data.skipped.
                      type: object
                      additionalProperties:
                        type: integer
                        minimum: 0
                      maxProperties: 64
                  required:
                    - nodes
                    - expected
                    - samples
                    - metrics
                    - round
                    - metricName
                best:
                  description: The best round.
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
                    spread:
                      description: How each metric varies between the nodes.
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
                            type: number
                            description: The metric on the worst node.
                          median:
                            type: number
                            description: The metric on the median node.
                          best:
                            type: number
                            description: The metric on the best node.
                        required:
                          - metric
                          - worst
                          - median
                          - best
                    confusion:
                      description: Confusion matrix. Omitted for more than 32 classes.
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          label:
                            type: string
                            maxLength: 64
                            description: Name of the class. A name of over 64 characters is cut and ends in an ellipsis.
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
                  required:
                    - round
                    - metricName
                    - metrics
                heldOutChangedIn:
                  type: integer
                  minimum: 1
                  description: The first round in which a node's held-out samples had changed. If this field is set, the metrics
                    of different rounds are not comparable, so no round counts as the best.
                statistics:
                  description: Result of a Statistics task over all nodes.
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
                            description: Mean of the values. Omitted, like `deviation`, if nodes withheld over half of them
                              (withheldFromMean).
                            type: number
                          deviation:
                            description: Sample standard deviation.
                            type: number
                          withheldFromMean:
                            type: integer
                            minimum: 0
                            description: Number of values that nodes left out of the mean and standard deviation, so as not to reveal
                              single values.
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
                            description: Number of values left out of the histogram and quantiles, because their bin or category had too
                              few rows on a node.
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
                                  description: Estimate of the quantile, interpolated within its bin. Omitted if the quantile may lie outside
                                    the bins or among the suppressed values.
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
                            description: The group's value in the groupBy column. Omitted for the group of all rows whose value is not in
                              groupBy.categories.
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
                                  description: Mean of the values. Omitted, like `deviation`, if nodes withheld over half of them
                                    (withheldFromMean).
                                  type: number
                                deviation:
                                  description: Sample standard deviation.
                                  type: number
                                withheldFromMean:
                                  type: integer
                                  minimum: 0
                                  description: Number of values that nodes left out of the mean and standard deviation, so as not to reveal
                                    single values.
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
                                  description: Number of values left out of the histogram and quantiles, because their bin or category had too
                                    few rows on a node.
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
                                        description: Estimate of the quantile, interpolated within its bin. Omitted if the quantile may lie outside
                                          the bins or among the suppressed values.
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
                    omittedZones:
                      type: integer
                      minimum: 0
                      description: Number of zones whose statistics were left out. A record never keeps statistics per zone, because
                        they could describe a single node.
                    omittedGroups:
                      type: integer
                      minimum: 0
                      description: Number of groups left out to keep the record small.
                    omittedColumns:
                      type: integer
                      minimum: 0
                      description: Number of columns left out to keep the record small.
                  required:
                    - nodes
                    - rows
                    - suppressedRows
                    - suppressedShare
                    - columns
              required:
                - formatVersion
                - campaign
                - outcome
                - startedAt
                - updatedAt
                - roundCounts
                - rounds
              x-kubernetes-map-type: atomic
              description: Written by the operator.
