{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if .Values.crds.install }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: edgemodels.tributary.dev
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
    kind: EdgeModel
    listKind: EdgeModelList
    plural: edgemodels
    singular: edgemodel
    shortNames:
      - em
    categories:
      - tributary
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Version
          type: string
          jsonPath: .status.latestVersion
          description: Version that the nodes should serve.
        - name: Phase
          type: string
          jsonPath: .status.phase
          description: Current phase of the model.
        - name: Updated
          type: string
          jsonPath: .status.updated
          description: Serving nodes that have loaded this version, out of all.
        - name: Metric
          type: string
          jsonPath: .status.metric
          description: Metric of this version.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Metric-Name
          type: string
          jsonPath: .status.metricName
          description: Name of the metric in the METRIC column.
        - name: Step
          type: string
          jsonPath: .status.rollout.step
          description: Current and total rollout steps.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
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
          description: A named model with a history of immutable, signed versions, and the nodes that serve it.
          required:
            - spec
          x-kubernetes-validations:
            - rule: "(has(self.spec.inputs) && has(oldSelf.spec.inputs) && self.spec.inputs == oldSelf.spec.inputs && self.spec.inputs.map(item0, (has(item0.columns) ? item0.columns.map(item1, item1.name) : [])) == oldSelf.spec.inputs.map(item0, (has(item0.columns) ? item0.columns.map(item1, item1.name) : []))) || (!has(self.spec.inputs) && !has(oldSelf.spec.inputs))"
              message: "inputs cannot be changed: create another EdgeModel"
              fieldPath: .spec.inputs
            - rule: "(has(self.spec.outputs) && has(oldSelf.spec.outputs) && self.spec.outputs == oldSelf.spec.outputs && self.spec.outputs.map(item0, (has(item0.classes) ? item0.classes.map(item1, item1) : [])) == oldSelf.spec.outputs.map(item0, (has(item0.classes) ? item0.classes.map(item1, item1) : []))) || (!has(self.spec.outputs) && !has(oldSelf.spec.outputs))"
              message: "outputs cannot be changed: create another EdgeModel"
              fieldPath: .spec.outputs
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
                source:
                  type: object
                  properties:
                    storageUri:
                      type: string
                      maxLength: 2048
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(configmap:\/\/[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[-._a-zA-Z0-9]+|https:\/\/[^\s/?#@]+\/[^\s]*|oci:\/\/[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)+(:[a-zA-Z0-9_][-._a-zA-Z0-9]*|(:[a-zA-Z0-9_][-._a-zA-Z0-9]*)?@sha256:[0-9a-f]{64})|s3:\/\/[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/.*[^/]|hf:\/\/[a-zA-Z0-9_][-._a-zA-Z0-9]*\/[a-zA-Z0-9_][-._a-zA-Z0-9]*(:[^\s/:]+)?\/.*[^/]|edgemodel:\/\/([-a-z0-9]+\/)?[-a-z0-9.]+:[1-9][0-9]{0,8})$')
                          message: must be configmap://NAME/KEY or https://HOST/PATH or oci://HOST/REPOSITORY:TAG (or @DIGEST) or s3://BUCKET/KEY or hf://OWNER/REPO[:REVISION]/PATH or edgemodel://[NAMESPACE/]NAME:VERSION
                          messageExpression: "'\"' + self + '\": must be configmap://NAME/KEY or https://HOST/PATH or oci://HOST/REPOSITORY:TAG (or @DIGEST) or s3://BUCKET/KEY or hf://OWNER/REPO[:REVISION]/PATH or edgemodel://[NAMESPACE/]NAME:VERSION'"
                      description: "Location of the file: configmap://NAME/KEY (same namespace, below 1 MiB), https://HOST/PATH, oci://HOST/REPOSITORY:TAG or @DIGEST, s3://BUCKET/KEY, hf://OWNER/REPO[:REVISION]/PATH, or edgemodel://[NAMESPACE/]NAME:VERSION for a version of another EdgeModel. In a Hugging Face revision, write a slash as %2F. Do not URL-encode an S3 key. docs/kinds/edgemodel.md#source describes credentials."
                    digest:
                      description: Expected digest of the file, sha256:HEX. Required for https.
                      type: string
                      maxLength: 71
                      x-kubernetes-validations:
                        - rule: self.matches(r'^sha256:[0-9a-f]{64}$')
                          message: "must be sha256: followed by 64 lower-case hexadecimal digits"
                          messageExpression: "'\"' + self + '\": must be sha256: followed by 64 lower-case hexadecimal digits'"
                    revision:
                      description: Makes the hub read the source again, such as after its tag has moved or its content has changed. Set a number that you have not used before. The hub itself notices changed content only in a ConfigMap, and reports it in the condition SourceCurrent.
                      type: integer
                      minimum: 0
                      maximum: 2147483647
                    force:
                      description: If true, the file becomes a new version even if it has been a version before. To import the same file once more, change `source.revision`.
                      type: boolean
                    scaling:
                      description: "Which values the file expects, if `inputs` or `outputs` have scales that a campaign learns and the file has none. Current: values that are scaled as for the current version. None: raw values. If unset, such a file waits for the first campaign, or is rejected once the model has been trained."
                      type: string
                      enum:
                        - Current
                        - None
                  required:
                    - storageUri
                  x-kubernetes-validations:
                    - rule: has(self.digest) || !self.storageUri.startsWith('https://')
                      message: an https storageUri requires a digest, sha256:HEX of the file
                      messageExpression: "'\"' + self.storageUri + '\": an https storageUri requires a digest, sha256:HEX of the file'"
                      fieldPath: .digest
                  description: The model's file. It can be a single ONNX file, a TensorFlow Lite file (float32 or quantized) or, for a container trainer, a safetensors file. An ONNX file must contain its float32 parameters and use only standard operators. The hub detects the format from the content. Changing the source creates the next version. If unset, the model has no version until you push a file.
                promotion:
                  type: object
                  properties:
                    allowedNamespaces:
                      maxItems: 100
                      type: array
                      items:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be the name of a namespace
                            messageExpression: "'\"' + self + '\": must be the name of a namespace'"
                      x-kubernetes-list-type: set
                      description: Namespaces whose EdgeModels may copy any version of this model.
                  required:
                    - allowedNamespaces
                  description: Who may name a version of this model as an edgemodel:// source. If unset, only EdgeModels in the same namespace.
                inputs:
                  minItems: 1
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Name of the input in the model file. Required if `inputs` has several entries. If the only entry has no name, its columns fill all of the model's inputs in order.
                        type: string
                        minLength: 1
                        maxLength: 256
                      columns:
                        description: Columns of the data set, in input order. Other columns are not read.
                        minItems: 1
                        maxItems: 4096
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 256
                              description: Name of the column in the data. For an array column, the model gets all elements.
                            size:
                              description: Number of elements, if the column is an array. All elements share one scale. An array needs `size` if the input has several columns and any of them sets `scale`, `missing` or `categories`.
                              type: integer
                              minimum: 1
                              maximum: 1048576
                            padding:
                              type: object
                              properties:
                                size:
                                  type: integer
                                  minimum: 1
                                  maximum: 65536
                                  description: Length of every list after padding.
                                tooLong:
                                  default: Reject
                                  description: "What happens to a list that is longer than `size`. Reject: a node whose data has such a list does not train, and an inference request with such a list fails. Cut: only the start of the list is kept, and the cut is reported. Default: Reject."
                                  type: string
                                  enum:
                                    - Reject
                                    - Cut
                                value:
                                  description: "Value to pad with: a token, or a category's index. Default: 0."
                                  type: integer
                                  minimum: -16777216
                                  maximum: 16777216
                              required:
                                - size
                              description: "For a column whose lists differ in length: fills each list at its end, up to a fixed size. This works in JSON lines, Parquet and Arrow files and in inference requests. If the column sets `scale` or `missing`, the added elements count as missing values, so they do not affect the column's mean. For each added element, the model gets the value that `missing` imputes. If `missing` imputes none, the element is 0 after scaling."
                            categories:
                              minItems: 2
                              maxItems: 1024
                              type: array
                              items:
                                type: string
                                maxLength: 256
                              x-kubernetes-list-type: atomic
                              description: Allowed values of a categorical column. With [red, green, blue], the model gets green as the one-hot encoding [0, 1, 0]. If the model takes one number for the column, such as for an embedding, it gets the index 1 instead. A node rejects data with any other value, unless the DeviceProfile sets `whenUnknown` for the column.
                            scale:
                              type: object
                              properties:
                                type:
                                  default: None
                                  description: "None: raw values. Standard: (value - mean) / standard deviation, with statistics that the hub combines from all nodes before the first round of the first campaign. Fixed: (value - center) / width. Default: None."
                                  type: string
                                  enum:
                                    - None
                                    - Standard
                                    - Fixed
                                fixed:
                                  description: Settings for type Fixed.
                                  type: object
                                  properties:
                                    center:
                                      default: 0
                                      description: "Value mapped to 0, such as the mean. Default: 0."
                                      type: number
                                      minimum: -1000000000000000
                                      maximum: 1000000000000000
                                    width:
                                      type: number
                                      minimum: 0
                                      exclusiveMinimum: true
                                      maximum: 1000000000000000
                                      description: Divisor, such as the standard deviation.
                                  required:
                                    - width
                              x-kubernetes-validations:
                                - rule: "!has(self.fixed) || self.type == 'Fixed'"
                                  message: fixed requires type Fixed
                                  messageExpression: "'\"' + self.type + '\": fixed requires type Fixed'"
                                  fieldPath: .fixed
                                - rule: "!has(self.type) || self.type != 'Fixed' || has(self.fixed)"
                                  message: type Fixed requires fixed
                                  messageExpression: "'\"' + self.type + '\": type Fixed requires fixed'"
                                  fieldPath: .type
                              description: Scaling of the column. It is built into the model, so inference requests send raw values.
                            missing:
                              type: object
                              properties:
                                type:
                                  default: Refuse
                                  description: "Refuse: a node whose data has a missing value does not train. Mean: impute the column's mean over all nodes. NoCategory: set all of the column's one-hot inputs to 0. Fixed: impute a constant. A tree model imputes no mean, because each split learns which branch missing values take. Default: Refuse."
                                  type: string
                                  enum:
                                    - Refuse
                                    - Mean
                                    - NoCategory
                                    - Fixed
                                fixed:
                                  description: Settings for type Fixed.
                                  type: object
                                  properties:
                                    value:
                                      type: number
                                      minimum: -1000000000000000
                                      maximum: 1000000000000000
                                      description: Imputed value, before scaling.
                                  required:
                                    - value
                              x-kubernetes-validations:
                                - rule: "!has(self.fixed) || self.type == 'Fixed'"
                                  message: fixed requires type Fixed
                                  messageExpression: "'\"' + self.type + '\": fixed requires type Fixed'"
                                  fieldPath: .fixed
                                - rule: "!has(self.type) || self.type != 'Fixed' || has(self.fixed)"
                                  message: type Fixed requires fixed
                                  messageExpression: "'\"' + self.type + '\": type Fixed requires fixed'"
                                  fieldPath: .type
                              description: Handling of cells that are empty or hold NA, NaN, null or similar. Inference requests send null in JSON and NaN in binary.
                          required:
                            - name
                          x-kubernetes-validations:
                            - rule: "!has(self.categories) || !has(self.scale) || !has(self.scale.type) || self.scale.type == 'None'"
                              message: "a column with categories cannot be scaled: remove scale"
                              messageExpression: "'\"' + self.scale.type + '\": a column with categories cannot be scaled: remove scale'"
                              fieldPath: .scale
                            - rule: "!has(self.missing) || !has(self.missing.type) || self.missing.type == 'Refuse' || has(self.categories) == (self.missing.type == 'NoCategory')"
                              message: columns with categories must use Refuse or NoCategory; other columns cannot use NoCategory
                              messageExpression: "'\"' + self.missing.type + '\": columns with categories must use Refuse or NoCategory; other columns cannot use NoCategory'"
                              fieldPath: .missing
                            - rule: "!has(self.padding) || !has(self.size)"
                              message: "padding.size is the size of a padded column: remove size"
                              fieldPath: .size
                            - rule: "!has(self.padding) || !has(self.padding.value) || !((has(self.scale) && has(self.scale.type) && self.scale.type != 'None') || (has(self.missing) && has(self.missing.type) && self.missing.type != 'Refuse'))"
                              message: "a column with scale or missing is padded with missing values: remove value"
                              fieldPath: .padding.value
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - name
                      window:
                        type: object
                        properties:
                          rows:
                            type: integer
                            minimum: 1
                            maximum: 10000
                            description: Rows per sample, oldest first.
                          order:
                            type: string
                            enum:
                              - RowsFirst
                              - ColumnsFirst
                            description: "Layout of the input tensor. RowsFirst: [batch, rows, columns], as for recurrent networks. ColumnsFirst: [batch, columns, rows], as for convolutions."
                          everySeconds:
                            description: Seconds from the start of one window to the start of the next. Windows start at fixed times, so deleting old rows does not shift them. If unset, a window starts at every row. If the data has no time column, rows count as one second apart.
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 1000000000
                          maximumGapSeconds:
                            description: Largest time gap between consecutive rows within a window. Unlimited if unset.
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 1000000000
                        required:
                          - rows
                          - order
                        description: Builds each sample from consecutive rows of one group, such as the last ten readings of one machine. The DeviceProfile's data set defines the groups and the time order. If unset, each row is a sample.
                      image:
                        type: object
                        properties:
                          resize:
                            description: Scales the shorter side to this many pixels, and then crops the center. If unset, the whole image is stretched to the model's input size.
                            type: integer
                            minimum: 1
                            maximum: 4096
                          crop:
                            description: "Side of the square crop after resize. Default: the model's input size."
                            type: integer
                            minimum: 1
                            maximum: 4096
                          height:
                            description: Input height, for a model that takes any size.
                            type: integer
                            minimum: 1
                            maximum: 4096
                          width:
                            description: Input width, for a model that takes any size.
                            type: integer
                            minimum: 1
                            maximum: 4096
                          layout:
                            description: "Position of the channel axis. Default: the axis of the model's input that has size 1 or 3."
                            type: string
                            enum:
                              - ChannelsFirst
                              - ChannelsLast
                          interpolation:
                            description: "Resizing filter, antialiased as torchvision's is. Default: Bilinear."
                            type: string
                            enum:
                              - Bilinear
                              - Bicubic
                          bitDepth:
                            description: "Bits per channel in the files: 8, or 16 as from thermal cameras. Files of another depth are rejected. Default: 8."
                            type: integer
                            minimum: 8
                            maximum: 16
                          divideBy:
                            description: "Divisor of the pixel values. Set 1 for a model that rescales by itself. Default: 255, or 65535 with bitDepth 16."
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 1000000000000000
                          mean:
                            description: "Subtracted after the division: one value, or one each for red, green and blue. Default: 0."
                            minItems: 1
                            maxItems: 3
                            type: array
                            items:
                              type: number
                              minimum: -1000000000000000
                              maximum: 1000000000000000
                            x-kubernetes-list-type: atomic
                          std:
                            description: "Divisor after mean is subtracted: one value, or one for each channel. Default: 1."
                            minItems: 1
                            maxItems: 3
                            type: array
                            items:
                              type: number
                              minimum: 0
                              exclusiveMinimum: true
                              maximum: 1000000000000000
                            x-kubernetes-list-type: atomic
                        x-kubernetes-validations:
                          - rule: "!has(self.crop) || has(self.resize)"
                            message: requires resize; to stretch the image, set height and width
                            fieldPath: .crop
                          - rule: "!has(self.crop) || !has(self.resize) || self.crop <= self.resize"
                            message: must not be larger than resize
                            fieldPath: .crop
                          - rule: "!has(self.crop) || !(has(self.height) || has(self.width))"
                            message: cannot be used with height or width
                            fieldPath: .crop
                          - rule: "!has(self.bitDepth) || self.bitDepth in [8, 16]"
                            message: must be 8 or 16
                            fieldPath: .bitDepth
                          - rule: "!has(self.mean) || self.mean.size() != 2"
                            message: must have 1 or 3 values
                            fieldPath: .mean
                          - rule: "!has(self.std) || self.std.size() != 2"
                            message: must have 1 or 3 values
                            fieldPath: .std
                        description: A sample is a JPEG, PNG, WebP, TIFF or BMP image. The normalization is built into the model, so inference requests send a file or raw pixels.
                      audio:
                        type: object
                        properties:
                          sampleRate:
                            type: integer
                            minimum: 1
                            maximum: 384000
                            description: Samples per second that the model takes. Files are resampled.
                          seconds:
                            description: "Length that recordings are cut or padded to. Default: the model's input size."
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 86400
                        required:
                          - sampleRate
                        description: A sample is a WAV, FLAC or MP3 recording, mixed to mono, with values from -1 to 1.
                      maskOf:
                        description: "Makes this input a mask that is 1 for another input's real values and 0 for its padding. For example, the input attention_mask sets `maskOf: input_ids`. The first column of input_ids must then set `padding`. If the data already has a column named attention_mask, the node uses that column as the mask."
                        type: string
                        minLength: 1
                        maxLength: 256
                    x-kubernetes-validations:
                      - rule: "[has(self.columns), has(self.image), has(self.audio), has(self.maskOf)].exists_one(given, given)"
                        message: set exactly one of columns, image and audio, or only maskOf
                      - rule: "!has(self.window) || has(self.columns)"
                        message: requires columns
                        fieldPath: .window
                      - rule: "!has(self.window) || !has(self.columns) || self.window.rows * self.columns.size() <= 32768"
                        message: a window may have at most 32768 values (rows times columns)
                        fieldPath: .window.rows
                      - rule: "!has(self.window) || !has(self.columns) || !self.columns.exists(column, has(column.categories))"
                        message: "windows must be numeric: remove columns with categories"
                        fieldPath: .window
                    description: Composition of one model input.
                  x-kubernetes-list-type: atomic
                  x-kubernetes-validations:
                    - rule: self.size() == 1 || self.all(i, has(i.name))
                      message: with several entries, each needs the name of its model input
                    - rule: self.all(i, !has(i.name) || self.exists_one(other, has(other.name) && other.name == i.name))
                      message: "two entries have the same name: list each model input once"
                    - rule: "self.map(i, has(i.columns) ? i.columns.size() : 0).sum() <= 4096"
                      message: "all entries together may have at most 4096 columns: store them as arrays"
                    - rule: self.filter(i, has(i.image) || has(i.audio)).size() <= 1
                      message: a sample is one file, so only one entry may have image or audio
                    - rule: self.all(i, !has(i.maskOf) || self.exists(other, has(other.name) && other.name == i.maskOf && has(other.columns) && [other.columns[0]].all(first, has(first.padding))))
                      message: maskOf must be the name of an entry whose first column has padding
                    - rule: self.size() == 1 || !self.exists(i, has(i.window)) || self.all(i, has(i.columns) || has(i.maskOf))
                      message: "a file has one row in the label table, so image and audio cannot be combined with a window: store the series as an array column"
                    - rule: "self.all(i, self.all(other, !has(i.window) || !has(other.window) || (has(i.window.everySeconds) ? has(other.window.everySeconds) && i.window.everySeconds == other.window.everySeconds : true)))"
                      message: all windows end at the same row, so they must have the same everySeconds
                    - rule: "self.all(i, self.all(other, !has(i.window) || !has(other.window) || (has(i.window.maximumGapSeconds) ? has(other.window.maximumGapSeconds) && i.window.maximumGapSeconds == other.window.maximumGapSeconds : true)))"
                      message: all windows end at the same row, so they must have the same maximumGapSeconds
                  description: Says how the data becomes the model's inputs, with one entry per input. An entry describes columns, an image or a recording. Columns are found by name, so their order in the file does not matter. Immutable. If unset, the model takes all columns except the labels, in file order.
                outputs:
                  minItems: 1
                  maxItems: 1
                  type: array
                  items:
                    type: object
                    properties:
                      column:
                        description: Column that has the label. If set, the data set's `labelColumns` is not used. The same column may also be an input. If the column holds an array, each element is a label.
                        type: string
                        minLength: 1
                        maxLength: 256
                      holds:
                        description: The kind of numbers that the model returns. Losses, metrics, rollout gates and the agent's output `predict` depend on it. Logits and Probabilities are scores for classes or for yes/no labels. Values are predicted quantities. If unset, it is inferred from the model's last operators, its loss and the range of its output.
                        type: string
                        enum:
                          - Logits
                          - Probabilities
                          - Values
                      ahead:
                        description: "Forecast horizon: the label is taken this many rows after the last input row. If unset, the label is taken from the last input row."
                        type: integer
                        minimum: 1
                        maximum: 100000
                      steps:
                        description: "Number of consecutive rows to forecast. With `ahead: 2` and `steps: 3`, the labels are 2, 3 and 4 rows after the last input row. Default: 1."
                        type: integer
                        minimum: 1
                        maximum: 10000
                      classes:
                        description: Names of the classes, in order from class 0. They are the values of the label column or, for images and recordings, the names of directories. A node rejects rows with any other value. If the label is a number that `below` turns into a class, this list only gives those classes their names.
                        minItems: 2
                        maxItems: 1024
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: set
                      below:
                        description: Thresholds that turn a numeric label into a class. With [0.67, 0.4], a value of at least 0.67 is class 0, a value below 0.67 is class 1, and a value below 0.4 is class 2.
                        minItems: 1
                        maxItems: 64
                        type: array
                        items:
                          type: number
                          minimum: -1000000000000000
                          maximum: 1000000000000000
                        x-kubernetes-validations:
                          - rule: self.all(x, self.indexOf(x) == self.lastIndexOf(x))
                            message: must not have the same number twice
                      later:
                        type: object
                        properties:
                          dataset:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                message: "must be a name: lower-case letters, digits, - and ."
                                messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                            description: Name of the data set that has the labels, such as inspection results or work orders. It must be in the same DeviceProfile as the campaign's data set. Each of these two data sets must be either a sensor's readings, or a table with `time` and a `groupBy` that names the device.
                          withinSeconds:
                            type: integer
                            minimum: 1
                            maximum: 31536000
                            description: How many seconds after a sample's end to look for its label in `later.dataset`. With 86400, a sample gets its label from the first row for the same device in the next 24 hours.
                          label:
                            description: "Use this if `later.dataset` has no label column, such as a log of failures. With `label: fails`, a sample is labeled fails if the log has a row for its device within `withinSeconds`. Set it instead of the output's `column`."
                            type: string
                            minLength: 1
                            maxLength: 256
                          otherwise:
                            description: The label of a sample for which later.dataset has no row within withinSeconds. Write it like the other labels, such as "0". If unset, such samples are skipped.
                            type: string
                            minLength: 1
                            maxLength: 256
                        required:
                          - dataset
                          - withinSeconds
                        description: Takes delayed labels from another data set. Samples without a label yet are not trained on.
                      scale:
                        description: Scaling of numeric labels. If a label has several values, they share one scale. The model learns in scaled units and predicts in the original units.
                        type: object
                        properties:
                          type:
                            default: None
                            description: "None: raw values. Standard: (value - mean) / standard deviation, with statistics that the hub combines from all nodes before the first round of the first campaign. Fixed: (value - center) / width. Default: None."
                            type: string
                            enum:
                              - None
                              - Standard
                              - Fixed
                          fixed:
                            description: Settings for type Fixed.
                            type: object
                            properties:
                              center:
                                default: 0
                                description: "Value mapped to 0, such as the mean. Default: 0."
                                type: number
                                minimum: -1000000000000000
                                maximum: 1000000000000000
                              width:
                                type: number
                                minimum: 0
                                exclusiveMinimum: true
                                maximum: 1000000000000000
                                description: Divisor, such as the standard deviation.
                            required:
                              - width
                        x-kubernetes-validations:
                          - rule: "!has(self.fixed) || self.type == 'Fixed'"
                            message: fixed requires type Fixed
                            messageExpression: "'\"' + self.type + '\": fixed requires type Fixed'"
                            fieldPath: .fixed
                          - rule: "!has(self.type) || self.type != 'Fixed' || has(self.fixed)"
                            message: type Fixed requires fixed
                            messageExpression: "'\"' + self.type + '\": type Fixed requires fixed'"
                            fieldPath: .type
                      ignore:
                        description: Label values that count in neither loss nor metrics, such as -100 for padding or 255 for unlabeled pixels. They are compared with the label before `below` turns it into a class. A sample whose labels are all ignored is skipped.
                        minItems: 1
                        maxItems: 64
                        type: array
                        items:
                          type: number
                          minimum: -1000000000000000
                          maximum: 1000000000000000
                        x-kubernetes-validations:
                          - rule: self.all(x, self.indexOf(x) == self.lastIndexOf(x))
                            message: must not have the same number twice
                      padding:
                        type: object
                        properties:
                          size:
                            type: integer
                            minimum: 1
                            maximum: 65536
                            description: Length of every list after padding.
                          tooLong:
                            default: Reject
                            description: "What happens to a list that is longer than `size`. Reject: a node whose data has such a list does not train, and an inference request with such a list fails. Cut: only the start of the list is kept, and the cut is reported. Default: Reject."
                            type: string
                            enum:
                              - Reject
                              - Cut
                        required:
                          - size
                        description: Pads each list of labels at its end, with a value that `ignore` lists.
                      reconstruct:
                        description: "Trains an autoencoder: the scaled input is the target, and no label column is read. The model gains the output anomaly_score."
                        type: boolean
                      anomalyQuantile:
                        description: "Sets the anomaly threshold of a model with `reconstruct`. The threshold is this quantile of the anomaly scores of all nodes' held-out samples. A sample with a higher score is an anomaly. Default: 0.99."
                        type: number
                        minimum: 0
                        exclusiveMinimum: true
                        maximum: 1
                        exclusiveMaximum: true
                    x-kubernetes-validations:
                      - rule: "!has(self.later) || (has(self.column) != has(self.later.label) && !has(self.ahead))"
                        message: later requires column (its name in the other data set) or else later.label, and cannot be used with ahead
                        fieldPath: .later
                      - rule: "!has(self.later) || !has(self.later.label) || (has(self.later.otherwise) && self.later.otherwise != self.later.label)"
                        message: label requires a different otherwise, or all samples would have one label
                        fieldPath: .later
                      - rule: "!has(self.below) || !has(self.classes) || self.classes.size() == self.below.size() + 1"
                        message: must have one more entry than below
                        fieldPath: .classes
                      - rule: "!has(self.padding) || (has(self.column) && has(self.ignore))"
                        message: requires column, and ignore with the value to pad with, such as [-100]
                        fieldPath: .padding
                      - rule: "!has(self.steps) || has(self.ahead)"
                        message: "requires ahead, the row of the first step: set ahead to 1"
                        fieldPath: .steps
                      - rule: "!has(self.scale) || !has(self.scale.type) || self.scale.type == 'None' || !(has(self.classes) || has(self.below))"
                        message: "classes cannot be scaled: remove scale, or classes and below"
                        messageExpression: "'\"' + self.scale.type + '\": classes cannot be scaled: remove scale, or classes and below'"
                        fieldPath: .scale
                      - rule: "!(has(self.reconstruct) && self.reconstruct) || !has(self.column)"
                        message: "cannot be used with reconstruct, whose target is the scaled input: remove one of them"
                        fieldPath: .column
                      - rule: "!(has(self.reconstruct) && self.reconstruct) || !has(self.ahead)"
                        message: "cannot be used with reconstruct, whose target is the scaled input: remove one of them"
                        fieldPath: .ahead
                      - rule: "!(has(self.reconstruct) && self.reconstruct) || !has(self.steps)"
                        message: "cannot be used with reconstruct, whose target is the scaled input: remove one of them"
                        fieldPath: .steps
                      - rule: "!(has(self.reconstruct) && self.reconstruct) || !has(self.classes)"
                        message: "cannot be used with reconstruct, whose target is the scaled input: remove one of them"
                        fieldPath: .classes
                      - rule: "!(has(self.reconstruct) && self.reconstruct) || !has(self.below)"
                        message: "cannot be used with reconstruct, whose target is the scaled input: remove one of them"
                        fieldPath: .below
                      - rule: "!(has(self.reconstruct) && self.reconstruct) || !has(self.later)"
                        message: "cannot be used with reconstruct, whose target is the scaled input: remove one of them"
                        fieldPath: .later
                      - rule: "!(has(self.reconstruct) && self.reconstruct) || !has(self.scale)"
                        message: "cannot be used with reconstruct, whose target is the scaled input: remove one of them"
                        fieldPath: .scale
                      - rule: "!(has(self.reconstruct) && self.reconstruct) || !has(self.ignore)"
                        message: "cannot be used with reconstruct, whose target is the scaled input: remove one of them"
                        fieldPath: .ignore
                      - rule: "!has(self.anomalyQuantile) || (has(self.reconstruct) && self.reconstruct)"
                        message: "requires reconstruct: true"
                        fieldPath: .anomalyQuantile
                      - rule: "!has(self.holds) || self.holds != 'Values' || !(has(self.classes) || has(self.below))"
                        message: must be Logits or Probabilities with classes or below
                        messageExpression: "'\"' + self.holds + '\": must be Logits or Probabilities with classes or below'"
                        fieldPath: .holds
                      - rule: "!has(self.holds) || self.holds == 'Values' || !((has(self.reconstruct) && self.reconstruct) || (has(self.scale) && has(self.scale.type) && self.scale.type != 'None'))"
                        message: must be Values with scale or reconstruct
                        messageExpression: "'\"' + self.holds + '\": must be Values with scale or reconstruct'"
                        fieldPath: .holds
                    description: Meaning of the model output.
                  x-kubernetes-list-type: atomic
                  description: Says how the data becomes labels. Immutable. If unset, the labels are the numbers in the data set's labelColumns, and classes are numbered from 0.
                serving:
                  type: object
                  properties:
                    nodeSelector:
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
                      description: Selects the nodes whose agent serves the latest version. An agent cannot run a safetensors version. It verifies the file and stores it at status.nodePath, for your own server to load.
                    includeSites:
                      description: "If true, nodeSelector also matches the Sites that allow this namespace. Default: false."
                      type: boolean
                    threads:
                      description: Number of threads that an agent uses for one prediction, limited to the agent's number of CPUs. If unset, 1. The condition ThreadsApplied shows whether the setting is in effect. ONNX only.
                      type: integer
                      minimum: 1
                      maximum: 64
                  required:
                    - nodeSelector
                  description: Where the model is served. If unset, it is not served.
                rollout:
                  type: object
                  properties:
                    paused:
                      default: false
                      description: "If true, no more nodes switch to a new version. Failed versions are still rolled back. Default: false."
                      type: boolean
                    version:
                      description: Pins all serving nodes to this version, bypassing steps and gates. If unset, the newest version goes through the steps.
                      type: integer
                      minimum: 1
                    abort:
                      description: Stops the rollout of a version, and rolls back the nodes that have it. The version stays rejected until you retry or pin it.
                      type: object
                      properties:
                        version:
                          type: integer
                          minimum: 1
                          maximum: 2147483647
                          description: The version to abort. It must not be stable yet.
                      required:
                        - version
                    reject:
                      description: Versions that no node may serve. If you list the stable version, all nodes roll back to the previous stable version.
                      type: object
                      properties:
                        versions:
                          maxItems: 64
                          type: array
                          items:
                            type: integer
                            minimum: 1
                            maximum: 2147483647
                          x-kubernetes-list-type: set
                          description: Version numbers.
                      required:
                        - versions
                    retry:
                      description: Rolls out a rejected, aborted or skipped version again, from the first step. Its earlier failures and gate measurements are cleared.
                      type: object
                      properties:
                        version:
                          type: integer
                          minimum: 1
                          maximum: 2147483647
                          description: Must be newer than the stable version.
                        id:
                          description: The hub acts on a retry or promote only once. Change this number to make it act again.
                          type: integer
                          minimum: 0
                      required:
                        - version
                    promote:
                      description: Advances a version without waiting for soak time or gates.
                      type: object
                      properties:
                        version:
                          type: integer
                          minimum: 1
                          maximum: 2147483647
                          description: The candidate version.
                        step:
                          description: The step to end now, counted from 1. If you omit this field or name the last step, the version becomes stable on all nodes.
                          type: integer
                          minimum: 1
                          maximum: 8
                        id:
                          description: The hub acts on a retry or promote only once. Change this number to make it act again.
                          type: integer
                          minimum: 0
                      required:
                        - version
                    steps:
                      default:
                        - nodes: 100%
                          minReadySeconds: 0
                          shadowPercent: 0
                      description: The steps in which a new version reaches the nodes. If the last step does not cover all nodes, the other nodes wait until you name the version in rollout.promote or rollout.version. The model's first version skips the steps.
                      minItems: 1
                      maxItems: 8
                      type: array
                      items:
                        type: object
                        properties:
                          nodes:
                            x-kubernetes-int-or-string: true
                            minimum: 1
                            maximum: 100000
                            pattern: ^([1-9][0-9]?|100)%$
                            description: How many nodes serve the new version in this step, including the nodes of earlier steps. Give a number or a percentage, which is rounded up. A percentage refers to all serving nodes or, if the step has a nodeSelector, to those that match it.
                          nodeSelector:
                            description: "Serving nodes that the step may use. Default: all."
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
                          minReadySeconds:
                            default: 300
                            description: "Seconds that the nodes must serve the version before the step ends. Default: 300."
                            type: integer
                            minimum: 0
                            maximum: 2592000
                          shadowPercent:
                            default: 0
                            description: "Percentage of requests that a node also runs on the new version before it switches to that version. These predictions are only compared with those of the served version, and no client gets them. ONNX only. Default: 0."
                            type: integer
                            minimum: 0
                            maximum: 100
                        required:
                          - nodes
                    gates:
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - metric
                      description: Checks that a new version must pass in each step. If a gate fails, all nodes roll back. Gates need an ONNX model. A safetensors model has no predictions to measure, so a gate would block its rollout.
                      maxItems: 4
                      type: array
                      items:
                        type: object
                        properties:
                          metric:
                            type: string
                            enum:
                              - errorRate
                              - latencyP95Seconds
                              - agreement
                              - accuracy
                            description: "What the gate measures. errorRate: the share of requests that fail. latencyP95Seconds: the 95th percentile of the latency. agreement: the share of predictions that match those of the previous version. accuracy: the share of predictions that are correct, according to the labels that clients send as feedback."
                          atMost:
                            description: Upper limit of errorRate (a share such as 0.01) or latencyP95Seconds.
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 3600
                          atLeast:
                            description: Lower limit of agreement or accuracy, as a share such as 0.95.
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 1
                            exclusiveMaximum: true
                          worseByAtMost:
                            description: How far errorRate may rise, or accuracy fall, from the stable version, such as 0.01.
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 1
                            exclusiveMaximum: true
                        required:
                          - metric
                        x-kubernetes-validations:
                          - rule: "self.metric != 'errorRate' || (has(self.atMost) ? 1 : 0) + (has(self.atLeast) ? 2 : 0) + (has(self.worseByAtMost) ? 1 : 0) == 1"
                            message: a gate on errorRate requires atMost or worseByAtMost, and no other limit
                            messageExpression: "'\"' + self.metric + '\": a gate on errorRate requires atMost or worseByAtMost, and no other limit'"
                            fieldPath: .metric
                          - rule: "self.metric != 'latencyP95Seconds' || (has(self.atMost) ? 1 : 0) + (has(self.atLeast) ? 2 : 0) + (has(self.worseByAtMost) ? 2 : 0) == 1"
                            message: a gate on latencyP95Seconds requires atMost, and no other limit
                            messageExpression: "'\"' + self.metric + '\": a gate on latencyP95Seconds requires atMost, and no other limit'"
                            fieldPath: .metric
                          - rule: "self.metric != 'agreement' || (has(self.atMost) ? 2 : 0) + (has(self.atLeast) ? 1 : 0) + (has(self.worseByAtMost) ? 2 : 0) == 1"
                            message: a gate on agreement requires atLeast, and no other limit
                            messageExpression: "'\"' + self.metric + '\": a gate on agreement requires atLeast, and no other limit'"
                            fieldPath: .metric
                          - rule: "self.metric != 'accuracy' || (has(self.atMost) ? 2 : 0) + (has(self.atLeast) ? 1 : 0) + (has(self.worseByAtMost) ? 1 : 0) == 1"
                            message: a gate on accuracy requires atLeast or worseByAtMost, and no other limit
                            messageExpression: "'\"' + self.metric + '\": a gate on accuracy requires atLeast or worseByAtMost, and no other limit'"
                            fieldPath: .metric
                          - rule: self.metric != 'errorRate' || !has(self.atMost) || self.atMost < 1.0
                            message: for errorRate, must be a share below 1, such as 0.01 for 1 %
                            fieldPath: .atMost
                    maxFailedNodes:
                      default: 0
                      description: "How many nodes may fail in a step. If more fail, all nodes roll back. Give a number, or a percentage (rounded down) of the step's nodes. A node fails if it cannot load or serve the version, or performs worse than the gates allow. The same limit applies to nodes that disconnect soon after they receive the version. If more of them disconnect, the step waits. Default: 0."
                      x-kubernetes-int-or-string: true
                      minimum: 0
                      maximum: 100000
                      pattern: ^([0-9]|[1-9][0-9]|100)%$
                    concurrency:
                      default: 100%
                      description: "How many nodes may download a version at the same time. Give a number, or a percentage (rounded up) of the step's nodes. When nodes catch up with the stable version outside a step, it is a percentage of all serving nodes. Default: 100%."
                      x-kubernetes-int-or-string: true
                      minimum: 1
                      maximum: 100000
                      pattern: ^([1-9][0-9]?|100)%$
                    progressDeadlineSeconds:
                      default: 86400
                      description: "Seconds after which an unfinished step is reported as stalled. The step still continues if the cause goes away. The clock stops while the rollout is paused or the hub is down. It also stops while nodes wait for one of `windows` to open, for a confirmation, or for `minReadySeconds` to pass. Default: 86400."
                      type: integer
                      minimum: 1
                      maximum: 31536000
                    windows:
                      x-kubernetes-list-type: atomic
                      description: When nodes may switch versions; downloads may happen earlier. If unset, at any time.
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
                    requireConfirmation:
                      default: false
                      description: "If true, a node switches versions only after someone confirms the switch on that node. Default: false."
                      type: boolean
                    includeSites:
                      description: "If true, the Sites that serve the model take part in the steps. A failure at a site can then roll the version back on all nodes. If false, sites get a version once it is stable. Default: false."
                      type: boolean
                  x-kubernetes-validations:
                    - rule: "!has(self.version) || !has(self.abort) || self.abort.version != self.version"
                      message: "abort names the same version: remove one of the two"
                      fieldPath: .version
                    - rule: "!has(self.version) || !has(self.reject) || !(self.version in self.reject.versions)"
                      message: "reject names the same version: remove one of the two"
                      fieldPath: .version
                    - rule: "!has(self.retry) || !has(self.abort) || self.abort.version != self.retry.version"
                      message: "abort names the same version: remove one of the two"
                      fieldPath: .retry.version
                    - rule: "!has(self.retry) || !has(self.reject) || !(self.retry.version in self.reject.versions)"
                      message: "reject names the same version: remove one of the two"
                      fieldPath: .retry.version
                  description: Rollout strategy for new versions. If unset, all serving nodes update at once.
                quantization:
                  type: object
                  properties:
                    metric:
                      description: The metric by which the quantized file is compared with the float32 model. The model's campaigns must compute this metric. By default, it is the first available one of meanIoU, accuracy, r2, meanSquaredError and loss.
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
                    worseByAtMost:
                      description: "How much worse than the float32 model the quantized file may be. A score such as accuracy may be lower by this amount (default: 0.02). An error or the loss may be higher by this share of the float32 value (default: 0.1, which is 10 %)."
                      type: number
                      minimum: 0
                      maximum: 1
                      exclusiveMaximum: true
                    offerUnevaluated:
                      description: "If true, devices also get quantized files that no node has evaluated. Nodes do not evaluate the quantized file if the campaign has `privacy` or a container trainer. Default: false."
                      type: boolean
                  description: Limits how much worse quantization may make a trained version. It applies only if the source is a quantized .tflite file. The hub compares each trained version's quantized file with its float32 model. If the loss of quality exceeds `worseByAtMost`, devices such as microcontrollers get the last good quantized file instead. Changing these settings affects only later versions.
                retraining:
                  type: object
                  properties:
                    federatedRoundRef:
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
                      required:
                        - name
                      description: The FederatedRound that the operator copies for each retraining. It must be in the same namespace and train this EdgeModel. A copy gets the FederatedRound's current spec, but is not suspended even if the original is.
                    schedule:
                      description: "When to start a retraining, in CronJob syntax: five fields, or a descriptor such as @daily. The retraining is skipped if another campaign of the model is unfinished at that time."
                      type: string
                      maxLength: 100
                      x-kubernetes-validations:
                        - rule: self.matches(r'^(\s*([*?]|(0*([1-5]?[0-9]))(-(0*([1-5]?[0-9])))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*([1-5]?[0-9]))(-(0*([1-5]?[0-9])))?)(\/0*[1-9][0-9]*)?)*,?\s+([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(\/0*[1-9][0-9]*)?)*,?\s+([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(\/0*[1-9][0-9]*)?)*,?\s+([*?]|(0*([1-9]|1[0-2])|[Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][Rr]|[Aa][Pp][Rr]|[Mm][Aa][Yy]|[Jj][Uu][Nn]|[Jj][Uu][Ll]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc])(-(0*([1-9]|1[0-2])|[Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][Rr]|[Aa][Pp][Rr]|[Mm][Aa][Yy]|[Jj][Uu][Nn]|[Jj][Uu][Ll]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc]))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*([1-9]|1[0-2])|[Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][Rr]|[Aa][Pp][Rr]|[Mm][Aa][Yy]|[Jj][Uu][Nn]|[Jj][Uu][Ll]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc])(-(0*([1-9]|1[0-2])|[Jj][Aa][Nn]|[Ff][Ee][Bb]|[Mm][Aa][Rr]|[Aa][Pp][Rr]|[Mm][Aa][Yy]|[Jj][Uu][Nn]|[Jj][Uu][Ll]|[Aa][Uu][Gg]|[Ss][Ee][Pp]|[Oo][Cc][Tt]|[Nn][Oo][Vv]|[Dd][Ee][Cc]))?)(\/0*[1-9][0-9]*)?)*,?\s+([*?]|(0*([0-7])|[Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt])(-(0*([0-7])|[Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt]))?)(\/0*[1-9][0-9]*)?(,([*?]|(0*([0-7])|[Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt])(-(0*([0-7])|[Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt]))?)(\/0*[1-9][0-9]*)?)*,?\s*|@(yearly|annually|monthly|weekly|daily|midnight|hourly|every (([0-9]+([.][0-9]*)?|[.][0-9]+)(h|m|s|ms|us|µs|ns))+))$')
                          message: 'must be a schedule of five fields: minute, hour, day of month, month, day of week, such as "0 2 * * *" for 02:00 daily. Or @hourly, @daily, @weekly, @monthly, @yearly or "@every 1h30m"'
                          messageExpression: "'\"' + self + '\": must be a schedule of five fields: minute, hour, day of month, month, day of week, such as \"0 2 * * *\" for 02:00 daily. Or @hourly, @daily, @weekly, @monthly, @yearly or \"@every 1h30m\"'"
                    timeZone:
                      default: UTC
                      description: "IANA time zone of the schedule, such as Europe/Vienna. Default: UTC."
                      type: string
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[A-Za-z][A-Za-z0-9_+-]*(\/[A-Za-z0-9_+-]+)*$')
                          message: must be an IANA time zone name, such as Europe/Berlin
                          messageExpression: "'\"' + self + '\": must be an IANA time zone name, such as Europe/Berlin'"
                    drift:
                      description: Retrains when predictions drift, at most once per periodSeconds. ONNX only.
                      type: object
                      properties:
                        nodesPercent:
                          type: integer
                          minimum: 1
                          maximum: 100
                          description: Percentage of the serving nodes that must have drifted for a retraining to start. A node has drifted if its recent predictions are distributed differently than in its first period with the version.
                        periodSeconds:
                          description: "Length of a period. Each node compares the predictions of its latest period with those of its first period. A period is extended until the node has made 1,000 predictions in it. If you change the length, nodes start a new first period. Default: 86400."
                          type: integer
                          minimum: 60
                          maximum: 2678400
                        limit:
                          description: "A node has drifted if its population stability index exceeds this limit. The index measures how much two distributions of predictions differ. Without any drift, it can reach 0.05 by chance, or more if consecutive predictions are alike. Default: 0.2."
                          type: number
                          minimum: 0
                          exclusiveMinimum: true
                          maximum: 100
                      required:
                        - nodesPercent
                  required:
                    - federatedRoundRef
                  x-kubernetes-validations:
                    - rule: has(self.schedule) || has(self.drift)
                      message: retraining requires schedule, drift or both
                    - rule: has(self.schedule) || self.timeZone == 'UTC'
                      message: "requires schedule: set it, or remove timeZone"
                      messageExpression: "'\"' + self.timeZone + '\": requires schedule: set it, or remove timeZone'"
                      fieldPath: .timeZone
                  description: Retrains the model automatically. If unset, only user-created campaigns train it.
                publishTo:
                  minItems: 1
                  maxItems: 4
                  type: array
                  items:
                    type: object
                    properties:
                      storageUri:
                        type: string
                        maxLength: 200
                        x-kubernetes-validations:
                          - rule: self.matches(r'^(oci:\/\/[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[0-9]{1,5})?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*|s3:\/\/[a-z0-9][-a-z0-9.]*[a-z0-9](\/[a-zA-Z0-9_][-._a-zA-Z0-9]*)*)$')
                            message: must be oci://HOST/PATH or s3://BUCKET/PATH, without a tag or trailing slash
                            messageExpression: "'\"' + self + '\": must be oci://HOST/PATH or s3://BUCKET/PATH, without a tag or trailing slash'"
                        description: A registry (oci://HOST/PATH) or bucket (s3://BUCKET/PATH). The hub appends the EdgeModel's namespace, name and version.
                    required:
                      - storageUri
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - storageUri
                  description: Registries or buckets to which the hub exports each version and its signature, once the version is rolled out. The hub also writes a signed pointer there, which names the current version.
                recovery:
                  type: object
                  properties:
                    adopt:
                      description: UID of an earlier EdgeModel with the same name. This EdgeModel takes over the earlier one's versions, from the hub or from the nodes.
                      type: string
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[A-Za-z0-9-]{1,64}$')
                          message: must be the UID shown in the Stalled condition
                          messageExpression: "'\"' + self + '\": must be the UID shown in the Stalled condition'"
                    discard:
                      description: UID of an earlier EdgeModel with the same name. Its versions are deleted, and version numbers start again at 1.
                      type: string
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[A-Za-z0-9-]{1,64}$')
                          message: must be the UID shown in the Stalled condition
                          messageExpression: "'\"' + self + '\": must be the UID shown in the Stalled condition'"
                    skipVersions:
                      x-kubernetes-list-type: set
                      description: Versions that the hub has lost and should stop trying to recover. Nodes roll back to the newest remaining version.
                      maxItems: 100
                      type: array
                      items:
                        type: integer
                        minimum: 1
                        maximum: 2147483647
                  x-kubernetes-validations:
                    - rule: "!has(self.adopt) || !has(self.discard) || self.adopt != self.discard"
                      message: "adopt and discard name the same UID: remove one"
                      fieldPath: .discard
                  description: Tells the hub how to continue if it has lost versions (`HubDataLost`), or if versions of an earlier EdgeModel with the same name exist (`AdoptionRequired`). You can leave these fields in Git afterward, because each affects only the UID or the versions that it names.
                revisionHistoryLimit:
                  description: Number of versions to keep besides the latest. The hub deletes the files of older ones, unless they are still needed, such as by a node, a pin, a rollback, an unfinished campaign or a pending export. If unset, all are kept.
                  type: integer
                  minimum: 0
                  maximum: 10000
              x-kubernetes-validations:
                - rule: "!has(self.inputs) || !has(self.outputs) || self.inputs.all(i, has(i.columns) || has(i.maskOf)) || self.outputs.all(o, !has(o.ahead))"
                  message: ahead forecasts the rows of a table and cannot be used with image or audio
                  fieldPath: .outputs
              description: Desired state.
            status:
              type: object
              properties:
                observedGeneration:
                  description: metadata.generation that this status was computed for; -1 until first reconciled.
                  type: integer
                  minimum: -1
                phase:
                  description: One-word summary of the conditions.
                  type: string
                  maxLength: 32
                attention:
                  description: "ATTENTION column: the most important problem, in a few words for people. Omitted if all is well."
                  type: string
                  maxLength: 120
                latestVersion:
                  description: "VERSION column: the latest version, such as v4. If `spec.rollout` is set, this is instead the version that the nodes should serve, such as a pinned one."
                  type: string
                  maxLength: 16
                updated:
                  description: "UPDATED column: connected agents that have loaded latestVersion, out of all serving nodes."
                  type: string
                  maxLength: 32
                metric:
                  description: "METRIC column: the accuracy of latestVersion. If the version has no accuracy, the column shows a metric that its container trainer reported, or else the loss."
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
                parameterCount:
                  description: Number of trainable parameters of the stable version. If spec.rollout is unset, the latest version is counted.
                  type: integer
                  minimum: 0
                format:
                  description: Set to safetensors if the versions have that file format. Omitted for ONNX.
                  type: string
                  maxLength: 32
                nodePath:
                  description: "Path of the current safetensors file on each serving node, relative to the chart's agent.storePath (default: /var/lib/tributary). Omitted for ONNX."
                  type: string
                  maxLength: 512
                versions:
                  description: The latest versions, newest first; older ones are in the hub.
                  maxItems: 10
                  type: array
                  items:
                    type: object
                    properties:
                      version:
                        type: integer
                        minimum: 1
                        description: Version number, from 1.
                      digest:
                        type: string
                        maxLength: 71
                        description: sha256 of the model file.
                      parentDigest:
                        description: Digest of the version that training started from.
                        type: string
                        maxLength: 71
                      origin:
                        type: object
                        properties:
                          type:
                            type: string
                            maxLength: 32
                            description: Source (a URI), Push (an upload) or Promotion (another EdgeModel).
                          uri:
                            description: The storageUri of the file, with any tag or branch resolved and any URL query removed.
                            type: string
                            maxLength: 2048
                          digest:
                            type: string
                            maxLength: 71
                            description: sha256 of the file as it was supplied.
                        required:
                          - type
                          - digest
                        description: Where an imported version comes from. Absent if a campaign trained the version, or if Tributary 0.2.0 or older stored it.
                      warning:
                        description: A warning about an imported file. One cause is that the file lacks values that a campaign learns, such as input scales. The other is that it is quantized differently than the previous version, so devices may need other firmware.
                        type: string
                        maxLength: 512
                      createdAt:
                        type: string
                        format: date-time
                        description: Time of publication.
                      federatedRound:
                        description: UID of the campaign that trained the version.
                        type: string
                        maxLength: 64
                      round:
                        description: Round of the campaign that produced this version.
                        type: integer
                        minimum: 1
                      participants:
                        description: Number of nodes that contributed to the last round; names are not recorded.
                        type: integer
                        minimum: 0
                      samples:
                        description: Number of training samples in the last round. Omitted if privacy settings hide it.
                        type: integer
                        minimum: 0
                      metrics:
                        description: The version's metrics on the nodes' held-out samples. A promoted version keeps its metrics.
                        type: object
                        additionalProperties:
                          type: number
                        maxProperties: 16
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
                      quantization:
                        description: Whether devices get the version's quantized .tflite file, and why. Set only if the source is quantized.
                        type: object
                        properties:
                          state:
                            type: string
                            enum:
                              - Imported
                              - Passed
                              - Failed
                              - Unevaluated
                            description: "Imported: you supplied the quantized file. Passed or Failed: nodes evaluated the file, and it met or missed the limit. Unevaluated: no node evaluated it."
                          offered:
                            type: boolean
                            description: Whether devices get this quantized file. If false, they get an earlier version's file, or none.
                          fallbackVersion:
                            description: The version whose file devices get instead.
                            type: integer
                            minimum: 1
                          metric:
                            description: The metric that was compared.
                            type: string
                            maxLength: 64
                          float32:
                            description: The metric's value for the float32 model.
                            type: number
                          quantized:
                            description: The quantized file's metric, on the same samples.
                            type: number
                          limit:
                            description: The worst value with which the quantized file passes.
                            type: number
                          nodes:
                            description: Number of nodes that evaluated the quantized file.
                            type: integer
                            minimum: 0
                          samples:
                            description: Number of held-out samples used, at most 1,024 per node.
                            type: integer
                            minimum: 0
                          note:
                            description: Says why nodes did not evaluate or calibrate the quantized file, or that the file clips values.
                            type: string
                            maxLength: 512
                        required:
                          - state
                          - offered
                      privacy:
                        type: object
                        properties:
                          guarantees:
                            maxItems: 32
                            type: array
                            items:
                              type: object
                              properties:
                                dataset:
                                  type: string
                                  maxLength: 253
                                  description: Name of the data set.
                                protects:
                                  type: string
                                  maxLength: 32
                                  description: "What the guarantee protects. Nodes: all data of one node. Rows: one row. Groups: all rows of one group, such as a patient. If one campaign on the data set protected nodes and another protected rows, a single Rows entry covers both campaigns. The same holds for Groups."
                                groupBy:
                                  description: With Groups, the columns that identify a protected group.
                                  maxItems: 8
                                  type: array
                                  items:
                                    type: string
                                    maxLength: 256
                                epsilon:
                                  type: number
                                  minimum: 0
                                  description: Total privacy loss of the version's training on this data set.
                                delta:
                                  type: number
                                  minimum: 0
                                  description: Chance that the bound `epsilon` fails. If campaigns set different deltas, the smallest one.
                                rounds:
                                  type: integer
                                  minimum: 1
                                  description: "Rounds counted in `epsilon`. With `publish: BestRound`, rounds after the best one count too."
                              required:
                                - dataset
                                - protects
                                - epsilon
                                - delta
                                - rounds
                            description: Total privacy loss of the version and its ancestors, for each `dataset` and `protects`.
                          unprotected:
                            description: Versions whose training `guarantees` does not cover. The list can name this version and its ancestors, which are the versions that it was trained from. The list has at most the newest 8 versions.
                            maxItems: 8
                            type: array
                            items:
                              type: object
                              properties:
                                model:
                                  type: string
                                  maxLength: 507
                                  description: NAMESPACE/NAME of the EdgeModel that has the ancestor.
                                version:
                                  type: integer
                                  minimum: 1
                                  description: The ancestor's version number in that EdgeModel.
                                reason:
                                  type: string
                                  maxLength: 32
                                  description: "Why the version is not covered. Trained: a campaign without a guarantee trained it. Imported: it was imported after the model had been trained, so its file may contain that training. OtherUnit: it and an ancestor protect different things in the same data set, such as single rows and patients. Unknown: the hub has no record of its training."
                              required:
                                - model
                                - version
                                - reason
                          metricError:
                            description: Standard deviation of the noise in this version's metric.
                            type: number
                            minimum: 0
                        required:
                          - guarantees
                        description: Differential privacy of this version. Absent if none of its training had a privacy guarantee.
                    required:
                      - version
                      - digest
                      - createdAt
                agents:
                  description: Serving nodes that are not up to date or not reporting. A node is listed if its agent is disconnected, is not running, or has not loaded the intended version. It is also listed if a hold keeps it at its version.
                  maxItems: 50
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 253
                        description: Name of the node.
                      details:
                        description: Machine-readable details.
                        type: object
                        properties:
                          isSite:
                            description: Whether the node is a Site, which has no pods.
                            type: boolean
                      version:
                        type: integer
                        minimum: 0
                        description: Version that the agent has loaded; 0 for none.
                      reason:
                        type: string
                        maxLength: 64
                        description: Why the node is not counted as updated; docs/reference/api.md lists the reasons.
                      message:
                        type: string
                        maxLength: 512
                        description: Human-readable details.
                    required:
                      - node
                      - version
                      - reason
                      - message
                unlistedAgents:
                  description: Counts the nodes that did not fit in `agents`, by reason. Rare reasons may be omitted.
                  type: object
                  additionalProperties:
                    type: integer
                    minimum: 1
                  maxProperties: 32
                personalization:
                  type: object
                  properties:
                    personalized:
                      type: integer
                      minimum: 0
                      description: Nodes that serve the model with their personalized parameters.
                    global:
                      type: integer
                      minimum: 0
                      description: Nodes that serve the global model, without personalization.
                    rejected:
                      description: Nodes that serve the global model because they cannot use the parameters they trained.
                      type: integer
                      minimum: 0
                    rejections:
                      description: Up to ten of the nodes that cannot use their own parameters.
                      maxItems: 10
                      type: array
                      items:
                        type: object
                        properties:
                          node:
                            type: string
                            maxLength: 253
                            description: Name of the node.
                          details:
                            description: Machine-readable details.
                            type: object
                            properties:
                              isSite:
                                description: Whether the node is a Site, which has no pods.
                                type: boolean
                          version:
                            type: integer
                            minimum: 0
                            description: Version that the agent has loaded; 0 for none.
                          reason:
                            type: string
                            maxLength: 64
                            description: Why the node serves the global model; docs/kinds/federatedround.md#personalization lists the reasons.
                          message:
                            type: string
                            maxLength: 512
                            description: Human-readable details.
                        required:
                          - node
                          - version
                          - reason
                          - message
                  required:
                    - personalized
                    - global
                  description: Counts the nodes that serve personalized parameters, and those that serve the global model, as of their last reports. Present if a campaign sets personalization.serve to Personalized.
                source:
                  type: object
                  properties:
                    id:
                      type: string
                      maxLength: 32
                      description: Hash of spec.source as it was when this status was computed.
                    digest:
                      description: Digest of the file that the source resolved to.
                      type: string
                      maxLength: 71
                    version:
                      description: The version that has this file.
                      type: integer
                      minimum: 1
                  required:
                    - id
                  description: What spec.source resolved to. The condition SourceImported has the details.
                history:
                  type: object
                  properties:
                    uid:
                      type: string
                      maxLength: 64
                      description: The EdgeModel UID in the versions' signatures. Adopted versions keep the earlier UID.
                    revision:
                      type: integer
                      minimum: 0
                      description: A counter that increases whenever a version is published, becomes stable or is rejected. If the hub's own counter is lower, the hub has lost data.
                    highestVersion:
                      type: integer
                      minimum: 0
                      description: Highest version ever published. Numbers are never reused.
                    lostVersions:
                      description: Versions that the hub has lost and no node has sent back yet. At most the newest 20.
                      maxItems: 20
                      type: array
                      items:
                        type: integer
                        minimum: 1
                    imports:
                      maxItems: 50
                      type: array
                      items:
                        type: object
                        properties:
                          sourceId:
                            description: Hash of the spec.source. Absent for a push.
                            type: string
                            maxLength: 32
                          digest:
                            description: sha256 of the file. Absent if it was not read.
                            type: string
                            maxLength: 71
                          version:
                            description: The version that has the file.
                            type: integer
                            minimum: 1
                          duplicate:
                            description: True if an existing version already had the file.
                            type: boolean
                      description: The first import and the latest ones. A hub that loses its volume does not repeat these.
                  required:
                    - uid
                    - revision
                    - highestVersion
                  description: Lets the hub detect that its volume was emptied or restored from a backup.
                rollout:
                  type: object
                  properties:
                    stableVersion:
                      description: Version on the nodes that no step has reached.
                      type: integer
                      minimum: 1
                    candidateVersion:
                      description: Version being rolled out.
                      type: integer
                      minimum: 1
                    step:
                      description: "STEP column: the current step, such as 1/3."
                      type: string
                      maxLength: 16
                    stepStartedAt:
                      description: When the step began.
                      type: string
                      format: date-time
                    stepNodeCount:
                      description: Number of nodes in this step and all earlier ones.
                      type: integer
                      minimum: 0
                    stepNodes:
                      description: Up to 50 nodes of the current step. Those that need attention come first.
                      maxItems: 50
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 253
                            description: Name of the node.
                          state:
                            type: string
                            maxLength: 16
                            description: Failed, Disconnected, Held, Pending or Serving.
                        required:
                          - name
                          - state
                    previousVersion:
                      description: Version that the fleet rolls back to if the stable one is rejected.
                      type: integer
                      minimum: 1
                    waitingVersions:
                      description: New versions that a pin, pause or other rollout holds up. Only the newest will roll out.
                      maxItems: 20
                      type: array
                      items:
                        type: integer
                        minimum: 1
                    warnings:
                      description: Fields of spec.rollout that have no effect, and why.
                      maxItems: 20
                      type: array
                      items:
                        type: string
                        maxLength: 512
                    specPending:
                      description: True until the hub has evaluated the current spec.rollout.
                      type: boolean
                    refusedVersions:
                      description: The newest 20 rejected and aborted versions.
                      maxItems: 20
                      type: array
                      items:
                        type: integer
                        minimum: 1
                    lastRejection:
                      description: Reason for the last rejection or abort. Kept while later versions roll out.
                      type: string
                      maxLength: 1024
                    rejection:
                      description: A rejected version, and why it was rejected. If the condition `RolledOut` is about a rejected version, this is the same version. Otherwise it is the most recently rejected one.
                      type: object
                      properties:
                        version:
                          type: integer
                          description: The rejected version.
                        reason:
                          type: string
                          maxLength: 63
                          description: "Why the version was rejected. GateFailed: it failed a gate. NodesFailed: more nodes failed than `maxFailedNodes` allows. Aborted: `spec.rollout.abort` named it. Rejected: `spec.rollout.reject` listed it. Restored: it was rejected before the hub was restored, and the original reason is lost. Restored is also the reason for a lost version that `spec.recovery.skipVersions` lists."
                        gate:
                          description: Metric of the failed gate.
                          type: string
                          maxLength: 63
                      required:
                        - version
                        - reason
                    gates:
                      description: Gate results for the candidate.
                      maxItems: 4
                      type: array
                      items:
                        type: object
                        properties:
                          metric:
                            type: string
                            maxLength: 32
                            description: Metric of the gate.
                          verdict:
                            type: string
                            maxLength: 16
                            description: Passed, Failed or Undecided.
                          low:
                            type: number
                            minimum: 0
                            maximum: 1
                            description: Lower confidence bound on the share of bad predictions, such as failed or wrong ones.
                          high:
                            type: number
                            minimum: 0
                            maximum: 1
                            description: Upper confidence bound on the share of bad predictions.
                          value:
                            description: The measured error rate, agreement or accuracy. For latencyP95Seconds, the share of requests within the limit.
                            type: number
                          limit:
                            description: The limit that `value` must meet.
                            type: string
                            maxLength: 128
                          count:
                            description: Number of predictions that the gate has measured, rounded down to three significant digits.
                            type: integer
                            minimum: 0
                        required:
                          - metric
                          - verdict
                          - low
                          - high
                    heldNodes:
                      type: integer
                      minimum: 0
                      description: Nodes kept at their version by a hold label or local override.
                  required:
                    - heldNodes
                  description: Progress of the rollout. Set only with spec.rollout.
                retraining:
                  type: object
                  properties:
                    nextTime:
                      description: When the schedule starts the next campaign.
                      type: string
                      format: date-time
                    driftedNodes:
                      description: Number of nodes whose predictions have drifted. Set only with spec.retraining.drift.
                      type: integer
                      minimum: 0
                    last:
                      description: The last campaign that retraining created or skipped.
                      type: object
                      properties:
                        time:
                          type: string
                          format: date-time
                          description: Time it was created or skipped.
                        federatedRound:
                          description: The campaign's name; omitted if skipped.
                          type: string
                          maxLength: 63
                        message:
                          type: string
                          maxLength: 512
                          description: Why it was created or skipped.
                      required:
                        - time
                        - message
                  description: State of automatic retraining. Set only with spec.retraining.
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
