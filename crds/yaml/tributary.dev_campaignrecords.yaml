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
                  description: "Version of this format: 1. The operator never rewrites a newer one."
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
                      description: When it was created.
                    task:
                      type: string
                      maxLength: 32
                      description: Training, Evaluation or Statistics.
                    model:
                      description: Name of its EdgeModel, which owns the record.
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: "must be a name: lower-case letters, digits, - and ."
                          messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                    copyOf:
                      description: The campaign that retraining copied to create this one.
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
                      description: Fields of the spec that could name a node or hold a secret, or that did not fit.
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
                  description: Reason of its Complete or Failed condition.
                  type: string
                  maxLength: 64
                startedAt:
                  type: string
                  format: date-time
                  description: Start of round 1, or campaign.createdAt if that is unknown.
                endedAt:
                  description: When it ended. Omitted while it runs.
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
                  description: "COVERAGE column: nodes that METRIC covers, out of the eligible ones. Omitted if it covers all."
                  type: string
                  maxLength: 32
                baseVersion:
                  type: integer
                  minimum: 0
                  description: Version of the EdgeModel that it started from, or that it evaluated.
                modelVersion:
                  description: Last version that it published, such as v3.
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
                      description: Rounds that were dropped to fit the size limits.
                    missing:
                      type: integer
                      minimum: 0
                      description: Rounds that both the hub and the status had lost, as after an upgrade from 0.2.0.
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
                  description: What became of the rounds.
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
                        description: Attempts that the round took. Omitted for one.
                        type: integer
                        minimum: 2
                      updates:
                        type: integer
                        minimum: 0
                        description: Merged updates, or results if the task does not train.
                      wanted:
                        type: integer
                        minimum: 0
                        description: "Expected updates: one per selected node. With overProvision, this is perRound. With FedBuff, it
                          is the buffer size."
                      samples:
                        type: integer
                        minimum: 0
                        description: Training samples behind the merged model; 0 if privacy withholds them.
                      evaluations:
                        type: integer
                        minimum: 0
                        description: Nodes whose evaluation is in the metrics.
                      late:
                        description: Late updates. Omitted if there are none.
                        type: object
                        properties:
                          counted:
                            type: integer
                            minimum: 0
                            description: Updates in this round that were trained from the parameters of an earlier round.
                          dropped:
                            type: integer
                            minimum: 0
                            description: Nodes that submitted an update, or were still training, after it could no longer count.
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
                        description: Standard deviation of the noise in the metric. Set only with privacy.guarantee.
                        type: number
                        minimum: 0
                      coverage:
                        description: Set if the metrics do not cover all eligible nodes. Older hubs never set it.
                        type: object
                        properties:
                          nodes:
                            type: integer
                            minimum: 0
                            description: Nodes that contributed samples to the metrics.
                          eligible:
                            type: integer
                            minimum: 0
                            description: Nodes that matched the campaign, also those that it did not ask.
                        required:
                          - nodes
                          - eligible
                      evaluators:
                        type: object
                        properties:
                          nodes:
                            type: integer
                            minimum: 0
                            description: Evaluators whose samples are in the metrics.
                          expected:
                            type: integer
                            minimum: 0
                            description: Evaluators that the campaign had.
                          samples:
                            type: integer
                            minimum: 0
                            description: Samples behind the metrics.
                          metrics:
                            type: object
                            additionalProperties:
                              type: number
                            maxProperties: 64
                            description: Metrics of the merged model over all of these evaluators' samples.
                          partial:
                            description: True if an evaluator's score is missing or its data has changed. chooseRound and mustImprove then
                              do not use these metrics.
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
                            description: Norm that updates were scaled down to.
                            type: number
                            minimum: 0
                          clipped:
                            type: integer
                            minimum: 0
                            description: Updates that exceeded the norm. Omitted if privacy hides the count.
                          capped:
                            type: integer
                            minimum: 0
                            description: Updates that claimed more than maxSamples. Omitted if privacy hides the count.
                        description: Effect of aggregation.clipping and aggregation.maxSamples.
                      trainingLoss:
                        description: Mean of the nodes' loss while training, weighted by samples.
                        type: number
                      spread:
                        description: How metricName and best.metricName vary between the nodes.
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
                              description: Value of the worst node.
                            median:
                              type: number
                              description: Value of the median node.
                            best:
                              type: number
                              description: Value of the best node.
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
                        description: Size of the merged updates as the hub received them. A zone sum counts once.
                      bytesDown:
                        type: integer
                        minimum: 0
                        description: Bytes that the hub sent to the campaign's pods since the previous round. Unset if the hub
                          restarted meanwhile.
                      totalBytesUp:
                        type: integer
                        minimum: 0
                        description: Sum of bytesUp over all rounds so far, including thinned ones.
                      totalBytesDown:
                        type: integer
                        minimum: 0
                        description: Sum of bytesDown over all rounds so far, including thinned ones.
                      totalSeconds:
                        description: Duration of all rounds so far, including thinned ones, without the time between rounds.
                        type: number
                        minimum: 0
                      partialTotals:
                        description: True if the totals are lower bounds, because the hub restarted or did not log earlier rounds.
                        type: boolean
                    required:
                      - round
                      - updates
                      - wanted
                      - samples
                      - evaluations
                      - metrics
                      - completedAt
                  description: The kept rounds, oldest first.
                guarantee:
                  type: object
                  properties:
                    type:
                      type: string
                      maxLength: 32
                      description: "The protected unit: Nodes, Rows, or Groups with rows.groupBy."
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
                      description: Epsilon of the rounds in spentRounds, rounded up.
                    spentRounds:
                      type: integer
                      minimum: 0
                      description: Rounds that have been merged (Nodes) or assigned to nodes (Rows).
                    epsilon:
                      type: number
                      description: Epsilon after maxRounds rounds, from the spec.
                    delta:
                      type: number
                      description: The delta that epsilon and spentEpsilon hold for, from the spec.
                    noiseMultiplier:
                      type: number
                      description: Standard deviation of the noise divided by the clipping norm, per round (Nodes) or step (Rows).
                  required:
                    - type
                    - spentEpsilon
                    - spentRounds
                    - epsilon
                    - delta
                    - noiseMultiplier
                  description: Differential privacy of this campaign alone. Versions and PrivacyBudgets show totals.
                initial:
                  type: object
                  properties:
                    evaluations:
                      type: integer
                      minimum: 0
                      description: Nodes whose evaluation is in the metrics.
                    metrics:
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                      description: All scalar metrics.
                    coverage:
                      description: Set if the metrics do not cover all eligible nodes. Older hubs never set it.
                      type: object
                      properties:
                        nodes:
                          type: integer
                          minimum: 0
                          description: Nodes that contributed samples to the metrics.
                        eligible:
                          type: integer
                          minimum: 0
                          description: Nodes that matched the campaign, also those that it did not ask.
                      required:
                        - nodes
                        - eligible
                  required:
                    - evaluations
                    - metrics
                  description: Evaluation of the model before round 1.
                baseline:
                  description: A trivial predictor that the model should beat, as last evaluated.
                  type: object
                  properties:
                    type:
                      type: string
                      maxLength: 63
                      description: MostFrequentClass, NoChange or Mean.
                    metrics:
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                      description: The baseline's metrics on the same samples as the model's. A baseline has no loss, and type Mean
                        has no meanAbsoluteError.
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
                      description: Evaluators whose samples are in the metrics.
                    expected:
                      type: integer
                      minimum: 0
                      description: Evaluators that the campaign had.
                    samples:
                      type: integer
                      minimum: 0
                      description: Samples behind the metrics.
                    metrics:
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                      description: Metrics of the merged model over all of these evaluators' samples.
                    partial:
                      description: True if an evaluator's score is missing or its data has changed. chooseRound and mustImprove then
                        do not use these metrics.
                      type: boolean
                    round:
                      type: integer
                      minimum: 0
                      description: The round that was scored.
                    metricName:
                      type: string
                      maxLength: 63
                      description: "The metric that decides: until.metric, or else loss."
                    base:
                      description: Metrics of the base version on the same samples.
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                    improved:
                      description: Whether the round beats the base version in metricName. Unset if either score is missing.
                      type: boolean
                    choseRound:
                      description: True if until or BestRound used these samples, which makes the metrics slightly optimistic.
                      type: boolean
                    skipped:
                      description: Rows or samples that the evaluators left out, by reason, as in status.data.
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
                      description: Round number; the earliest of equally good rounds.
                    metricName:
                      type: string
                      maxLength: 63
                      description: "The metric that decides: until.metric, or else loss."
                    metrics:
                      type: object
                      additionalProperties:
                        type: number
                      maxProperties: 64
                      description: All scalar metrics of this round, on the held-out samples.
                    chosenBy:
                      description: Set to Evaluators if their scores chose the round. Omitted if the held-out samples did.
                      type: string
                      maxLength: 32
                    metricError:
                      description: Standard deviation of the noise in the metric. Set only with privacy.guarantee.
                      type: number
                      minimum: 0
                    coverage:
                      description: Set if the metrics do not cover all eligible nodes. Older hubs never set it.
                      type: object
                      properties:
                        nodes:
                          type: integer
                          minimum: 0
                          description: Nodes that contributed samples to the metrics.
                        eligible:
                          type: integer
                          minimum: 0
                          description: Nodes that matched the campaign, also those that it did not ask.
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
                            description: Value of the worst node.
                          median:
                            type: number
                            description: Value of the median node.
                          best:
                            type: number
                            description: Value of the best node.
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
                            description: How often this true class was predicted as each class, in the order of the matrix's rows.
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
                  description: First round that a node evaluated on changed held-out samples. If set, the rounds are not
                    comparable and none is the best.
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
                      description: Rows on these nodes.
                    suppressedRows:
                      type: integer
                      minimum: 0
                      description: Rows left out of all statistics, because their node or group has too few rows.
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
                            description: Values that are not missing.
                          missing:
                            type: integer
                            minimum: 0
                            description: Missing values.
                          mean:
                            description: Mean of the values. If nodes withheld more than half of the values (see withheldFromMean), mean
                              and deviation are omitted.
                            type: number
                          deviation:
                            description: Sample standard deviation.
                            type: number
                          withheldFromMean:
                            type: integer
                            minimum: 0
                            description: Number of values that nodes left out of mean and deviation, because these figures would have
                              revealed single values.
                          histogram:
                            description: Values per bin or category.
                            maxItems: 128
                            type: array
                            items:
                              type: integer
                              minimum: 0
                          below:
                            type: integer
                            minimum: 0
                            description: Values below the first edge.
                          above:
                            type: integer
                            minimum: 0
                            description: Values above the last edge.
                          other:
                            type: integer
                            minimum: 0
                            description: Values of no declared category.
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
                            description: The groupBy value. Omitted for all other rows.
                            type: string
                            maxLength: 64
                          rows:
                            type: integer
                            minimum: 0
                            description: Reported rows of the group.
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
                                  description: Values that are not missing.
                                missing:
                                  type: integer
                                  minimum: 0
                                  description: Missing values.
                                mean:
                                  description: Mean of the values. If nodes withheld more than half of the values (see withheldFromMean), mean
                                    and deviation are omitted.
                                  type: number
                                deviation:
                                  description: Sample standard deviation.
                                  type: number
                                withheldFromMean:
                                  type: integer
                                  minimum: 0
                                  description: Number of values that nodes left out of mean and deviation, because these figures would have
                                    revealed single values.
                                histogram:
                                  description: Values per bin or category.
                                  maxItems: 128
                                  type: array
                                  items:
                                    type: integer
                                    minimum: 0
                                below:
                                  type: integer
                                  minimum: 0
                                  description: Values below the first edge.
                                above:
                                  type: integer
                                  minimum: 0
                                  description: Values above the last edge.
                                other:
                                  type: integer
                                  minimum: 0
                                  description: Values of no declared category.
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
                      description: Number of zones in the result. The record omits them all, because a zone may be a single node.
                    omittedGroups:
                      type: integer
                      minimum: 0
                      description: Groups that did not fit.
                    omittedColumns:
                      type: integer
                      minimum: 0
                      description: Columns that did not fit.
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
