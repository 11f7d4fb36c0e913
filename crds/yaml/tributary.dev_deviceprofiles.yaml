# Generated from crds/ by `make generate`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: deviceprofiles.tributary.dev
spec:
  group: tributary.dev
  scope: Namespaced
  names:
    kind: DeviceProfile
    listKind: DeviceProfileList
    plural: deviceprofiles
    singular: deviceprofile
    shortNames:
      - devprof
    categories:
      - tributary
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Nodes
          type: integer
          jsonPath: .status.matchedNodes
          description: Matching nodes.
        - name: Ready
          type: integer
          jsonPath: .status.readyNodes
          description: Matching nodes that are Ready.
        - name: Devices
          type: integer
          jsonPath: .status.devices
          description: Devices that recently sent readings.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Attention
          type: string
          jsonPath: .status.attention
          description: The most important problem, if there is one.
      schema:
        openAPIV3Schema:
          type: object
          description: A class of edge nodes and the location of their training data.
          required:
            - spec
          x-kubernetes-validations:
            - rule: "!has(self.spec.sensors) || size(self.metadata.name) <= 63"
              message: "metadata.name must have at most 63 characters when sensors is set: directories on the nodes are
                named after it"
              messageExpression: "'\"' + self.metadata.name + '\": metadata.name must have at most 63 characters when
                sensors is set: directories on the nodes are named after it'"
            - rule: "!has(self.spec.microcontrollers) || size(self.metadata.name) <= 63"
              message: "metadata.name must have at most 63 characters when microcontrollers is set: directories on the nodes
                are named after it"
              messageExpression: "'\"' + self.metadata.name + '\": metadata.name must have at most 63 characters when
                microcontrollers is set: directories on the nodes are named after it'"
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
                        - rule: self.all(key, size(key) <= 317 &&
                            key.matches(r'^([a-z0-9]([-a-z0-9.]*[a-z0-9])?\/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'))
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
                  description: Nodes that belong to the profile. An empty selector matches every node.
                includeSites:
                  description: "If true, nodeSelector also matches the Sites that allow this namespace. A site's owner chooses
                    the paths of each data set. A site ignores this profile's sensors and actuators, and runs
                    only those that its owner has configured. Default: false."
                  type: boolean
                datasets:
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  description: Data sets on these nodes, by name.
                  default: []
                  maxItems: 32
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
                        description: Name that FederatedRounds refer to.
                      sensor:
                        description: Sensor of this profile whose readings form the data set, reread in each round. Mutually exclusive
                          with hostPath.
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be a name of at most 63 lower-case letters, digits and -
                            messageExpression: "'\"' + self + '\": must be a name of at most 63 lower-case letters, digits and -'"
                      report:
                        type: object
                        properties:
                          model:
                            type: string
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                message: "must be a name: lower-case letters, digits, - and ."
                                messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                            description: The EdgeModel whose predictions are reported. The node's agent runs it on each new row or window
                              of rows. It must be in the same namespace, set `inputs`, and be served on the
                              profile's nodes.
                          intervalSeconds:
                            description: Minimum time between two updates of a twin, to save traffic. If unset, changes are sent at once.
                            type: integer
                            minimum: 1
                            maximum: 86400
                        required:
                          - model
                        description: Sends each device's name, latest prediction and actuator state to the hub. The hub serves this
                          record, the device's twin, to applications. Readings stay on the node. Logits are
                          converted to probabilities, and an actuator's payload is cut to 256 characters.
                          Requires `sensor`.
                      hostPath:
                        description: Absolute path on every node of the profile. It names a file, such as /srv/x.csv, or a directory
                          if `files` is set. Training pods mount the directory read-only; for a file, they
                          mount its parent directory, but a container trainer gets only the file. The
                          directory cannot be /. Each row of a table is a sample. Nodes detect the format from
                          the content.
                        type: string
                        maxLength: 1024
                      files:
                        description: Glob of the files to read in hostPath, such as counts-*.csv, site=*/day=*/*.parquet or
                          **/*.parquet. **/* matches all files. The files form one table, and may differ in
                          format. They are read in natural name order (2 before 10). A subdirectory named like
                          site=north adds the column `site`. If `labels` is set, each file is one sample
                          instead.
                        type: string
                        maxLength: 256
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[^./$\x00-\x1f\x7f-\x9f\[\]{}()\\][^/$\x00-\x1f\x7f-\x9f\[\]{}()\\]*([/][^./$\x00-\x1f\x7f-\x9f\[\]{}()\\][^/$\x00-\x1f\x7f-\x9f\[\]{}()\\]*)*$')
                            message: must be a file pattern, such as counts-*.csv or site=*/*.parquet, without hidden or parent
                              directories, control characters, brackets, backslashes or $
                            messageExpression: "'\"' + self + '\": must be a file pattern, such as counts-*.csv or site=*/*.parquet,
                              without hidden or parent directories, control characters, brackets, backslashes
                              or $'"
                      allowTrainers:
                        description: "If true, the container trainers that the chart allows may read this data set. Such a trainer
                          could send the data elsewhere. It gets the file in hostPath, or the whole directory
                          if `files` is set. The trainer parses the data itself, so the data may have any
                          format. Default: false."
                        type: boolean
                      labels:
                        type: object
                        properties:
                          type:
                            type: string
                            enum:
                              - Folder
                              - Table
                              - LabelStudio
                              - Parquet
                              - Masks
                              - None
                            description: "Where the labels are. Folder: a directory's name is the class of its files. Table: a table lists
                              file names and their labels. LabelStudio: a Label Studio export (JSON, JSON-MIN
                              or CSV) has the labels. Parquet: each row has an image or a recording and its
                              labels, as on Hugging Face. Masks: each image has a PNG with the class of each
                              pixel. None: there are no labels, as for an autoencoder. If `labels` is unset
                              and the model takes images or audio, .parquet files are read as type Parquet."
                          level:
                            description: "For type Folder: which directory in a file's path names its class. 1 is the directory directly
                              below hostPath, and -1 is the directory that holds the file. By default, it is
                              the first directory that is a wildcard in `files`, such as level 2 for
                              train/*/*.jpg."
                            type: integer
                            minimum: -16
                            maximum: 16
                          file:
                            description: Path of the file that describes the labels, relative to hostPath. For type Table, it is required,
                              and lists file names and labels. For LabelStudio, it is the export; the default
                              is the newest file with a name like project-1-at-2026-12-31-….json. For Masks,
                              it lists the colors of the classes, like labelmap.txt of CVAT or
                              label_colors.txt of CamVid.
                            type: string
                            maxLength: 256
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[^./$\x00-\x1f\x7f-\x9f*?][^/$\x00-\x1f\x7f-\x9f*?]*([/][^./$\x00-\x1f\x7f-\x9f*?][^/$\x00-\x1f\x7f-\x9f*?]*)*$')
                                message: must be a path below hostPath, such as labels.csv, without hidden or parent directories, control
                                  characters, $, * or ?
                                messageExpression: "'\"' + self + '\": must be a path below hostPath, such as labels.csv, without hidden or
                                  parent directories, control characters, $, * or ?'"
                          fileColumn:
                            description: "For types Table and LabelStudio: the column that has each file's path. For Parquet: the column
                              of images or recordings. Default: a column with a name such as file, filename,
                              path, image or id. If none of the listed paths exists, nodes compare only the
                              file names, so old/a.jpg in the column matches new/a.jpg on disk. Files that
                              share a name then get no label."
                            type: string
                            minLength: 1
                            maxLength: 256
                          directory:
                            description: "Masks only: the masks' directory, relative to hostPath. Default: each mask is beside its image."
                            type: string
                            maxLength: 256
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[^./$\x00-\x1f\x7f-\x9f*?][^/$\x00-\x1f\x7f-\x9f*?]*([/][^./$\x00-\x1f\x7f-\x9f*?][^/$\x00-\x1f\x7f-\x9f*?]*)*$')
                                message: must be a path below hostPath, such as masks, without hidden or parent directories, control
                                  characters, $, * or ?
                                messageExpression: "'\"' + self + '\": must be a path below hostPath, such as masks, without hidden or parent
                                  directories, control characters, $, * or ?'"
                          suffix:
                            description: "For type Masks: the suffix of a mask's file name. With _mask, the mask of a.jpg is a_mask.png.
                              If unset, it is a.png."
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[A-Za-z0-9._-]+$')
                                message: must be a suffix such as _mask, using letters, digits, -, _ and .
                                messageExpression: "'\"' + self + '\": must be a suffix such as _mask, using letters, digits, -, _ and .'"
                          colors:
                            description: "For type Masks: the class that each color stands for. A pixel with an unlisted color gets the
                              value 255. A mask with such a pixel is skipped, unless the EdgeModel's
                              outputs[].ignore lists 255."
                            minItems: 1
                            maxItems: 256
                            type: array
                            items:
                              type: object
                              properties:
                                color:
                                  type: string
                                  maxLength: 7
                                  x-kubernetes-validations:
                                    - rule: self.matches(r'^#[0-9A-Fa-f]{6}$')
                                      message: must be a color in quotes, such as "#28781e"
                                      messageExpression: "'\"' + self + '\": must be a color in quotes, such as \"#28781e\"'"
                                  description: Red, green and blue, such as "#28781e".
                                class:
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                  description: One of the EdgeModel's classes.
                              required:
                                - color
                                - class
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                              - color
                        required:
                          - type
                        x-kubernetes-validations:
                          - rule: "!has(self.level) || self.type == 'Folder'"
                            message: "applies only to type Folder: remove it"
                            fieldPath: .level
                          - rule: "!has(self.file) || self.type == 'Table' || self.type == 'LabelStudio' || self.type == 'Masks'"
                            message: "applies only to type Table or LabelStudio or Masks: remove it"
                            fieldPath: .file
                          - rule: "!has(self.fileColumn) || self.type == 'Table' || self.type == 'LabelStudio' || self.type == 'Parquet'"
                            message: "applies only to type Table or LabelStudio or Parquet: remove it"
                            fieldPath: .fileColumn
                          - rule: "!has(self.directory) || self.type == 'Masks'"
                            message: "applies only to type Masks: remove it"
                            fieldPath: .directory
                          - rule: "!has(self.suffix) || self.type == 'Masks'"
                            message: "applies only to type Masks: remove it"
                            fieldPath: .suffix
                          - rule: "!has(self.colors) || self.type == 'Masks'"
                            message: "applies only to type Masks: remove it"
                            fieldPath: .colors
                          - rule: "!has(self.colors) || !has(self.file)"
                            message: "file also has the colors: remove one of them"
                            fieldPath: .colors
                          - rule: "!has(self.level) || self.level != 0"
                            message: "must not be 0: use 1 for the outermost directory"
                            fieldPath: .level
                          - rule: self.type != 'Table' || has(self.file)
                            message: type Table requires file, such as labels.csv
                          - rule: self.type != 'Masks' || has(self.directory) || has(self.suffix)
                            message: type Masks requires directory, such as masks, or suffix, such as _mask
                        description: "For images or recordings: makes each file one sample, and says where its label is."
                      cacheSize:
                        description: "For images and audio: disk space on each node for caching a campaign's decoded samples. If the
                          model's first layers are frozen, a second cache of the same size holds their output.
                          0 turns both caches off. Default: 2Gi."
                        x-kubernetes-int-or-string: true
                        pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                      labelColumns:
                        description: The columns that have the labels. With the loss SoftmaxCrossEntropy, name one column of integer
                          classes, counted from 0. With other losses, the columns hold numbers. If a column
                          holds an array, each element is a label. If unset, the EdgeModel's outputs[].column
                          names the label.
                        minItems: 1
                        maxItems: 1024
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: set
                      weightColumn:
                        description: Column that says how much each sample counts in losses, metrics and baselines, from 0 to 1e12. A
                          weight of 0 skips the sample. The column is not an input by default. If a sample
                          spans several rows, its weight comes from the row that has its first label. Weights
                          apply only among the samples of one node, so they do not change how much that node's
                          update counts. They also do not affect scales, `Balanced` class weights or anomaly
                          thresholds. If the campaign has `privacy`, metrics ignore the weights too. Container
                          trainers do not get the weights.
                        type: string
                        minLength: 1
                        maxLength: 256
                      csv:
                        type: object
                        properties:
                          delimiter:
                            description: Cell delimiter; a tab is "\t". Repeated spaces count as one.
                            type: string
                            enum:
                              - ","
                              - ;
                              - "\t"
                              - "|"
                              - " "
                          decimal:
                            description: Decimal separator. With a comma, dots may separate thousands, and vice versa.
                            type: string
                            enum:
                              - .
                              - ","
                          encoding:
                            description: Character encoding.
                            type: string
                            enum:
                              - UTF-8
                              - UTF-16LE
                              - UTF-16BE
                              - Windows-1250
                              - Windows-1251
                              - Windows-1252
                              - Windows-1253
                              - Windows-1254
                              - Windows-1255
                              - Windows-1256
                              - Windows-1257
                              - Windows-1258
                              - ISO-8859-1
                              - ISO-8859-2
                              - ISO-8859-15
                              - KOI8-R
                              - Macintosh
                              - Shift_JIS
                              - EUC-JP
                              - EUC-KR
                              - GB18030
                              - Big5
                          skipLines:
                            description: Line numbers to skip, from 1, such as a line of units.
                            minItems: 1
                            maxItems: 1024
                            type: array
                            items:
                              type: integer
                              minimum: 1
                              maximum: 1000000000
                            x-kubernetes-list-type: set
                          comment:
                            description: Prefix of comment lines, such as "!".
                            type: string
                            minLength: 1
                            maxLength: 8
                          header:
                            description: Names of all columns, in order, for files without a header line.
                            minItems: 2
                            maxItems: 4096
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 256
                            x-kubernetes-list-type: set
                        description: CSV format settings. Unset fields are auto-detected.
                      sqlite:
                        type: object
                        properties:
                          table:
                            type: string
                            minLength: 1
                            maxLength: 256
                            description: Table or view to read, in its stored order.
                        required:
                          - table
                        description: Settings for SQLite databases with several tables.
                      sheet:
                        description: "Name of the sheet to read in Excel workbooks. Default: the first visible one."
                        type: string
                        minLength: 1
                        maxLength: 256
                      missing:
                        description: Further strings and numbers that mean a missing value, such as "?", Offline or -200. Put a number
                          with a decimal point in quotes. Empty cells, NA, NaN, INF, null and similar are
                          always missing.
                        minItems: 1
                        maxItems: 64
                        type: array
                        items:
                          x-kubernetes-int-or-string: true
                          maxLength: 64
                        x-kubernetes-list-type: atomic
                      rename:
                        description: Maps column names in the files to the names used by the EdgeModel and labelColumns.
                        type: object
                        additionalProperties:
                          type: string
                          minLength: 1
                          maxLength: 256
                        maxProperties: 256
                      where:
                        description: "Filters the rows. Maps each column to its allowed values, such as { Quality: [Good] }. A row is
                          kept only if it matches in every listed column. The comparison ignores case and a
                          trailing .0, and happens before columns[].values replaces any cell. With `longForm`,
                          where each row is one measurement, a row that does not match counts as a bad
                          reading, like one outside `validRange`."
                        type: object
                        additionalProperties:
                          minItems: 1
                          maxItems: 64
                          type: array
                          items:
                            x-kubernetes-int-or-string: true
                            maxLength: 256
                        maxProperties: 8
                      time:
                        type: object
                        properties:
                          column:
                            type: string
                            minLength: 1
                            maxLength: 256
                            description: Name of the time column. It is an input only if the EdgeModel lists it.
                          timeOfDayColumn:
                            description: Column with the time of day, such as 23:59:00, if time.column holds only dates.
                            type: string
                            minLength: 1
                            maxLength: 256
                          format:
                            default: Auto
                            description: "How times are written. Auto reads ISO 8601, ctime, yyyymmddhh[mm[ss]], and Unix time of 10, 13,
                              16 or 19 digits. It also reads dates that start with the year, have an English
                              month name, or have dots (31.12.2026). DayFirst reads 03/04/2026 as 3 April, and
                              MonthFirst as March 4. Compact reads 2026030100 as yyyymmddhh, never as Unix
                              time. Minutes, Seconds, Milliseconds, Microseconds and Nanoseconds read a number
                              in that unit, counted from any starting point. Excel reads serial dates, such as
                              46082.5. A two-digit year means 1969 to 2068. Default: Auto."
                            type: string
                            enum:
                              - Auto
                              - DayFirst
                              - MonthFirst
                              - Milliseconds
                              - Seconds
                              - Minutes
                              - Microseconds
                              - Nanoseconds
                              - Compact
                              - Excel
                          pattern:
                            description: strftime pattern of the time column, such as "%y%m%d_%H%M%S". Use it if no value of time.format
                              fits. Month names must be English. %Z recognizes UTC and GMT, and reads any
                              other zone name as time.timeZone.
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([^%]|%-?[YymbBdejaAHIpMSfzZFT%])+$')
                                message: must be a pattern with %Y, %y, %m, %b, %B, %d, %e, %j, %a, %A, %H, %I, %p, %M, %S, %f, %z, %Z, %F and
                                  %T
                                messageExpression: "'\"' + self + '\": must be a pattern with %Y, %y, %m, %b, %B, %d, %e, %j, %a, %A, %H, %I,
                                  %p, %M, %S, %f, %z, %Z, %F and %T'"
                          timeZone:
                            default: UTC
                            description: "IANA time zone of timestamps that have no offset. Default: UTC."
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[A-Za-z][A-Za-z0-9_+-]*(\/[A-Za-z0-9_+-]+)*$')
                                message: must be an IANA time zone name, such as Europe/Berlin
                                messageExpression: "'\"' + self + '\": must be an IANA time zone name, such as Europe/Berlin'"
                        required:
                          - column
                        x-kubernetes-validations:
                          - rule: "!has(self.pattern) || !self.pattern.matches('%-?[de]') || self.pattern.matches('%-?[mbB]')"
                            message: "has a day but no month: %m is the month, and %M the minute"
                            fieldPath: .pattern
                          - rule: "!has(self.pattern) || self.format == 'Auto'"
                            message: "replaces format: remove one of them"
                            fieldPath: .pattern
                          - rule: "!has(self.pattern) || self.pattern.matches('%-?[YyF]')"
                            message: needs the year, as %Y or %y
                            fieldPath: .pattern
                          - rule: "!has(self.pattern) || !self.pattern.matches('%-?I') || self.pattern.contains('%p')"
                            message: "%I needs %p: use %H for hours from 0 to 23"
                            fieldPath: .pattern
                          - rule: "!has(self.timeOfDayColumn) || self.timeOfDayColumn != self.column"
                            message: must differ from column
                            fieldPath: .timeOfDayColumn
                        description: Timestamp of each row. Rows are ordered by it, and the newest are held out.
                      calendar:
                        type: object
                        properties:
                          hour:
                            description: "Name of a column with the local time of day in hours: 6.5 is 06:30."
                            type: string
                            minLength: 1
                            maxLength: 256
                          weekday:
                            description: Name of a column that is 0 on Monday and 6 on Sunday.
                            type: string
                            minLength: 1
                            maxLength: 256
                          weekend:
                            description: Name of a column that is 1 on Saturday and Sunday, and otherwise 0.
                            type: string
                            minLength: 1
                            maxLength: 256
                          timeZone:
                            description: "Time zone of the derived columns. Default: time.timeZone, the sensor's timeZone, or UTC."
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[A-Za-z][A-Za-z0-9_+-]*(\/[A-Za-z0-9_+-]+)*$')
                                message: must be an IANA time zone name, such as Europe/Berlin
                                messageExpression: "'\"' + self + '\": must be an IANA time zone name, such as Europe/Berlin'"
                        x-kubernetes-validations:
                          - rule: has(self.hour) || has(self.weekday) || has(self.weekend)
                            message: must name hour, weekday or weekend
                          - rule: (!has(self.hour) || !has(self.weekday) || self.hour != self.weekday) && (!has(self.hour) ||
                              !has(self.weekend) || self.hour != self.weekend) && (!has(self.weekday) ||
                              !has(self.weekend) || self.weekday != self.weekend)
                            message: must give each column another name
                        description: Derives input columns, such as the weekday, from each row's time. If `stepSeconds` combines rows
                          into intervals, the start of each interval is used as the time. A derived column
                          replaces a stored column of the same name. Requires `time` or `sensor`.
                      groupBy:
                        minItems: 1
                        maxItems: 8
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: set
                        description: Columns that say whom or what a row is about, such as a machine or a patient. For images and
                          recordings, they are columns of the table of labels. Rows with equal values form a
                          group. The comparison ignores case, Unicode normalization and a trailing .0. The
                          columns are inputs only if the EdgeModel lists them.
                      longForm:
                        type: object
                        properties:
                          tagColumn:
                            type: string
                            minLength: 1
                            maxLength: 256
                            description: Column with the name of the measurement.
                          valueColumn:
                            description: Column with the value. If unset, each row is an event with the value 1.
                            type: string
                            minLength: 1
                            maxLength: 256
                          stepSeconds:
                            description: Combines tags that are recorded at different times. Each interval of this many seconds becomes
                              one row, with each tag's last value in the interval. If unset, only values with
                              identical timestamps form a row.
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 31622400
                        required:
                          - tagColumn
                        x-kubernetes-validations:
                          - rule: "!has(self.valueColumn) || self.tagColumn != self.valueColumn"
                            message: must differ from tagColumn
                            fieldPath: .valueColumn
                        description: "Reads files in long format, in which each row has one measurement: a time, a name (the tag) and
                          a value. Each tag that is used as an input or a label becomes a column. Requires
                          `time`."
                      log:
                        type: object
                        properties:
                          completeFrom:
                            description: Time from which the table lists all events. If unset, the period has no start.
                            type: string
                            maxLength: 25
                            x-kubernetes-validations:
                              - rule: self.matches(r'^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](Z|[-+][01][0-9]:[0-5][0-9])$')
                                message: must be a time such as 2026-03-01T00:00:00Z
                                messageExpression: "'\"' + self + '\": must be a time such as 2026-03-01T00:00:00Z'"
                          completeUntil:
                            description: "Time until which the table lists all events. LastRow means the time of the newest row that
                              `where` keeps, ignoring rows that are dated after the file was written. FileTime
                              means the modification time of the newest file. Copying a file may change its
                              modification time. Default: LastRow."
                            type: string
                            maxLength: 25
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(LastRow|FileTime|[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](Z|[-+][01][0-9]:[0-5][0-9]))$')
                                message: must be LastRow, FileTime or a time such as 2026-03-01T00:00:00Z
                                messageExpression: "'\"' + self + '\": must be LastRow, FileTime or a time such as 2026-03-01T00:00:00Z'"
                          lagSeconds:
                            description: "Longest delay until an event is entered. It is subtracted from completeUntil. Default: 0."
                            type: integer
                            minimum: 0
                            maximum: 31536000
                        description: "For a table of events, such as failures, from which an EdgeModel's `outputs[].later` takes
                          labels: the period in which the table is complete. For example, with a
                          `later.withinSeconds` of one day, a sample is used only if the whole day after it
                          lies in this period."
                      columns:
                        description: Rules for cleaning and converting individual columns. In every listed column, even one without
                          rules, `on` and `yes` are read as 1, and `off` and `no` as 0. A missing value in a
                          listed column does not make the node reject the table.
                        minItems: 1
                        maxItems: 256
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 256
                              description: Name of the column, spelled as in the EdgeModel. If the data set has `longForm`, give the name of
                                a measurement (its tag). An entry named "*" sets defaults for all inputs and
                                labels.
                            unit:
                              description: Text that follows each number, such as °C or %.
                              type: string
                              minLength: 1
                              maxLength: 32
                            values:
                              description: Replaces certain cell contents with other values. Unlisted contents stay as they are.
                              minItems: 1
                              maxItems: 256
                              type: array
                              items:
                                type: object
                                properties:
                                  text:
                                    type: string
                                    maxLength: 256
                                    description: The text to replace, in quotes. Case and a trailing .0 are ignored.
                                  value:
                                    x-kubernetes-int-or-string: true
                                    maxLength: 256
                                    description: The class, category or number to use instead. Put decimals, yes and no in quotes.
                                required:
                                  - text
                                  - value
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys:
                                - text
                            scale:
                              description: "Factor by which each number is multiplied, such as to convert it to the unit that other nodes
                                use. Agents apply it to the records of a request, but a tensor must hold
                                converted values. Default: 1."
                              type: number
                            offset:
                              description: "Added after scaling. Default: 0."
                              type: number
                            validRange:
                              description: A reading outside this range counts as missing. It is checked before `scale` applies.
                              type: object
                              properties:
                                minimum:
                                  description: Lowest valid value.
                                  type: number
                                maximum:
                                  description: Highest valid value.
                                  type: number
                              x-kubernetes-validations:
                                - rule: "!has(self.minimum) || !has(self.maximum) || self.minimum <= self.maximum"
                                  message: must not be greater than maximum
                                  fieldPath: .minimum
                            whenMissing:
                              description: "What to do after a bad reading, such as one outside `validRange`. Hold: reuse the last good
                                value for up to `carryForwardSeconds`. Skip: treat the value as missing. A
                                sample with a missing value is skipped, unless the EdgeModel's `missing`
                                imputes one. Default: Skip."
                              type: string
                              enum:
                                - Skip
                                - Hold
                            whenUnknown:
                              description: "What happens to a value that is not among the EdgeModel's categories or classes. Refuse: the
                                node does not train. Missing: the value counts as missing. Its sample is then
                                skipped, unless the EdgeModel's column sets missing.type to NoCategory.
                                Default: Refuse."
                              type: string
                              enum:
                                - Refuse
                                - Missing
                            carryForwardSeconds:
                              description: "How long the last value is reused, for a value that is written only when it changes. A row
                                without the value gets its group's last value, if that is at most this many
                                seconds old. With `aggregate: Count`, an interval of `stepSeconds` without
                                readings gets a count of 0, for at most this long after the last reading.
                                Requires `time`."
                              type: integer
                              minimum: 1
                              maximum: 31536000
                            aggregate:
                              description: How the values within one stepSeconds interval are combined. The default is Mean, with two
                                exceptions. It is Last for a column for which the EdgeModel sets `categories`,
                                `classes` or `ignore`. It is also Last for all columns if
                                `longForm.stepSeconds` is set.
                              type: string
                              enum:
                                - Mean
                                - Minimum
                                - Maximum
                                - Sum
                                - Last
                                - Count
                          required:
                            - name
                          x-kubernetes-validations:
                            - rule: "!has(self.whenMissing) || self.whenMissing != 'Hold' || has(self.carryForwardSeconds)"
                              message: Hold requires carryForwardSeconds, which limits the age of the value
                              fieldPath: .whenMissing
                            - rule: self.name != '*' || !(has(self.values) || has(self.scale) || has(self.offset))
                              message: "values, scale and offset apply to one column: name it"
                              fieldPath: .name
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - name
                      stepSeconds:
                        description: Divides time into steps of this many seconds, and combines each group's rows within a step into
                          one row. Steps are counted from midnight UTC of 1970-01-01. Requires `time`.
                        type: number
                        minimum: 0
                        exclusiveMinimum: true
                        maximum: 31622400
                      fillSteps:
                        description: "If true, an interval of `stepSeconds` or a timestamp without a valid reading still gets a row.
                          The row has the values that `carryForwardSeconds` reuses, and 0 in columns with
                          `aggregate: Count`. Set false to get the same rows as from a sensor, which leaves
                          these gaps unfilled. Default: true."
                        type: boolean
                      reread:
                        description: "Never: a pod reads the data once, when it first trains. EachRound: it rereads the data before
                          each round. Default: Never."
                        type: string
                        enum:
                          - Never
                          - EachRound
                      minCellCount:
                        description: "In a Statistics task, a node does not report a bin, category or group that has fewer rows than
                          this. A campaign can raise this minimum but not lower it. Default: 10."
                        type: integer
                        minimum: 1
                        maximum: 1000000
                    required:
                      - name
                    x-kubernetes-validations:
                      - rule: has(self.hostPath) != has(self.sensor)
                        message: must set exactly one of hostPath and sensor
                      - rule: "!has(self.sensor) || !has(self.files)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .files
                      - rule: "!has(self.sensor) || !has(self.csv)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .csv
                      - rule: "!has(self.sensor) || !has(self.sqlite)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .sqlite
                      - rule: "!has(self.sensor) || !has(self.sheet)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .sheet
                      - rule: "!has(self.sensor) || !has(self.missing)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .missing
                      - rule: "!has(self.sensor) || !has(self.rename)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .rename
                      - rule: "!has(self.sensor) || !has(self.time)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .time
                      - rule: "!has(self.sensor) || !has(self.groupBy)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .groupBy
                      - rule: "!has(self.sensor) || !has(self.longForm)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .longForm
                      - rule: "!has(self.sensor) || !has(self.reread)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .reread
                      - rule: "!has(self.sensor) || !has(self.weightColumn)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .weightColumn
                      - rule: "!has(self.sensor) || !has(self.columns)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .columns
                      - rule: "!has(self.sensor) || !has(self.where)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .where
                      - rule: "!has(self.report) || has(self.sensor)"
                        message: "requires sensor: files have no devices to report on"
                        fieldPath: .report
                      - rule: "!has(self.labels) || (has(self.hostPath) && (has(self.files) || self.labels.type == 'Parquet'))"
                        message: requires a directory as hostPath, and files, such as "**/*"
                        fieldPath: .labels
                      - rule: "!has(self.cacheSize) || has(self.labels) || has(self.sensor)"
                        message: "applies only to images and audio: remove it, or set labels"
                        fieldPath: .cacheSize
                      - rule: "!has(self.labels) || !has(self.groupBy) || self.labels.type == 'Table' || self.labels.type ==
                          'LabelStudio'"
                        message: "names columns of a label table: remove it, or set labels.type to Table"
                        fieldPath: .groupBy
                      - rule: "!has(self.labels) || !has(self.sqlite)"
                        message: applies only to tables and cannot be used with labels
                        fieldPath: .sqlite
                      - rule: "!has(self.labels) || !has(self.time)"
                        message: applies only to tables and cannot be used with labels
                        fieldPath: .time
                      - rule: "!has(self.labels) || !has(self.longForm)"
                        message: applies only to tables and cannot be used with labels
                        fieldPath: .longForm
                      - rule: "!has(self.labels) || !has(self.minCellCount)"
                        message: applies only to tables and cannot be used with labels
                        fieldPath: .minCellCount
                      - rule: "!has(self.labels) || !has(self.columns)"
                        message: applies only to tables and cannot be used with labels
                        fieldPath: .columns
                      - rule: "!has(self.labels) || !has(self.where)"
                        message: applies only to tables and cannot be used with labels
                        fieldPath: .where
                      - rule: "!has(self.labels) || !has(self.labelColumns) || self.labels.type == 'Table' || self.labels.type ==
                          'LabelStudio' || self.labels.type == 'Parquet'"
                        message: "applies only to tables: remove it, or set labels.type to Table"
                        fieldPath: .labelColumns
                      - rule: "!has(self.labels) || !has(self.weightColumn) || self.labels.type == 'Table' || self.labels.type ==
                          'LabelStudio' || self.labels.type == 'Parquet'"
                        message: "applies only to tables: remove it, or set labels.type to Table"
                        fieldPath: .weightColumn
                      - rule: "!has(self.labels) || !has(self.csv) || self.labels.type == 'Table' || self.labels.type == 'LabelStudio'
                          || self.labels.type == 'Parquet'"
                        message: "applies only to tables: remove it, or set labels.type to Table"
                        fieldPath: .csv
                      - rule: "!has(self.labels) || !has(self.sheet) || self.labels.type == 'Table' || self.labels.type ==
                          'LabelStudio' || self.labels.type == 'Parquet'"
                        message: "applies only to tables: remove it, or set labels.type to Table"
                        fieldPath: .sheet
                      - rule: "!has(self.labels) || !has(self.missing) || self.labels.type == 'Table' || self.labels.type ==
                          'LabelStudio' || self.labels.type == 'Parquet'"
                        message: "applies only to tables: remove it, or set labels.type to Table"
                        fieldPath: .missing
                      - rule: "!has(self.labels) || !has(self.rename) || self.labels.type == 'Table' || self.labels.type ==
                          'LabelStudio' || self.labels.type == 'Parquet'"
                        message: "applies only to tables: remove it, or set labels.type to Table"
                        fieldPath: .rename
                      - rule: "!has(self.stepSeconds) || has(self.time)"
                        message: requires time, which assigns rows to steps
                        fieldPath: .stepSeconds
                      - rule: "!has(self.stepSeconds) || !(has(self.longForm) && has(self.longForm.stepSeconds))"
                        message: "longForm.stepSeconds is also set: remove one"
                        fieldPath: .stepSeconds
                      - rule: "!has(self.fillSteps) || (has(self.columns) && has(self.time))"
                        message: requires time, and columns that are held or counted
                        fieldPath: .fillSteps
                      - rule: "!has(self.columns) || (has(self.stepSeconds) || (has(self.longForm) && has(self.longForm.stepSeconds)))
                          || self.columns.all(c, !has(c.aggregate))"
                        message: aggregate requires the data set's stepSeconds
                        fieldPath: .columns
                      - rule: "!has(self.columns) || has(self.time) || self.columns.all(c, !has(c.carryForwardSeconds))"
                        message: carryForwardSeconds requires the data set's time
                        fieldPath: .columns
                      - rule: "!has(self.sensor) || !(has(self.allowTrainers) && self.allowTrainers)"
                        message: requires hostPath and cannot be used with sensor
                        fieldPath: .allowTrainers
                      - rule: "!has(self.calendar) || has(self.time) || has(self.sensor)"
                        message: requires time or sensor
                        fieldPath: .calendar
                      - rule: "!has(self.log) || has(self.time)"
                        message: requires hostPath and time
                        fieldPath: .log
                      - rule: "!has(self.longForm) || has(self.time)"
                        message: requires time, which groups values into rows
                        fieldPath: .longForm
                      - rule: "!has(self.longForm) || !has(self.weightColumn)"
                        message: "cannot be used with longForm, where several lines form a row: remove one of them"
                        fieldPath: .weightColumn
                      - rule: "!has(self.hostPath) || has(self.files) ||
                          self.hostPath.matches(r'^(/[^./$\\x00-\\x1f\\x7f-\\x9f*?][^/$\\x00-\\x1f\\x7f-\\x9f\
                          *?]*){2,}$')"
                        message: must be an absolute file path outside /, such as /srv/x.csv, without hidden or parent directories,
                          control characters, $, * or ?; or a directory, if files is set
                        messageExpression: "'\"' + self.hostPath + '\": must be an absolute file path outside /, such as /srv/x.csv,
                          without hidden or parent directories, control characters, $, * or ?; or a directory,
                          if files is set'"
                        fieldPath: .hostPath
                      - rule: "!has(self.hostPath) || !has(self.files) ||
                          self.hostPath.matches(r'^(/[^./$\\x00-\\x1f\\x7f-\\x9f*?][^/$\\x00-\\x1f\\x7f-\\x9f\
                          *?]*)+$')"
                        message: must be an absolute directory path, such as /srv/counts, without hidden or parent directories,
                          control characters, $, * or ?
                        messageExpression: "'\"' + self.hostPath + '\": must be an absolute directory path, such as /srv/counts,
                          without hidden or parent directories, control characters, $, * or ?'"
                        fieldPath: .hostPath
                      - rule: "!has(self.csv) || !has(self.hostPath) || !(has(self.files) ? self.files :
                          self.hostPath).matches(r'[.](jsonl|ndjson|parquet|npy|npz|sqlite|sqlite3|db)([.]|$)\
                          ')"
                        message: "csv applies only to CSV files: remove it for other files"
                        fieldPath: .csv
                      - rule: "!has(self.sheet) || !has(self.hostPath) || !(has(self.files) ? self.files :
                          self.hostPath).matches(r'[.](csv|tsv|txt|jsonl|ndjson|parquet|npy|npz|arrow|arrows|\
                          feather|ipc|sqlite|sqlite3|db)([.]|$)')"
                        message: "sheet applies only to Excel workbooks: remove it for other files"
                        fieldPath: .sheet
                      - rule: "!has(self.sqlite) || !has(self.hostPath) || !(has(self.files) ? self.files :
                          self.hostPath).matches(r'[.](csv|tsv|txt|jsonl|ndjson|parquet|npy|npz)([.]|$)')"
                        message: "sqlite applies only to SQLite databases: remove it for other files"
                        fieldPath: .sqlite
                      - rule: "!has(self.hostPath) || has(self.files) || !(has(self.csv) || has(self.sqlite)) ||
                          !self.hostPath.matches(r'[.](arrow|arrows|feather|ipc)$')"
                        message: "csv and sqlite do not apply to Arrow files: remove them"
                    description: A data set that is stored on the nodes and never leaves them.
                sensors:
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  description: Sources of live readings. Each node stores them as rows, which data sets can use.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be a name of at most 63 lower-case letters, digits and -
                            messageExpression: "'\"' + self + '\": must be a name of at most 63 lower-case letters, digits and -'"
                        description: Name that data sets refer to.
                      mqtt:
                        type: object
                        properties:
                          address:
                            type: string
                            maxLength: 300
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(mqtts?:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?|wss?:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?(\/[-A-Za-z0-9._~%/]*)?)$')
                                message: must be mqtts://HOST:PORT, or mqtt://HOST:PORT without TLS; for WebSockets wss://HOST:PORT/PATH or
                                  ws://HOST:PORT/PATH
                                messageExpression: "'\"' + self + '\": must be mqtts://HOST:PORT, or mqtt://HOST:PORT without TLS; for
                                  WebSockets wss://HOST:PORT/PATH or ws://HOST:PORT/PATH'"
                            description: "Address of the broker. Default ports: 8883 for mqtts, 1883 for mqtt, 443 for wss and 80 for ws."
                          topic:
                            type: string
                            minLength: 1
                            maxLength: 256
                            description: "Topic filter, in which + and # are wildcards. With plant/{device}/{property}, a single value on
                              plant/pump1/temp is the property temp of the device pump1. If the messages are
                              JPEG images, a level written as {label} gives the image's class. {node} expands
                              to the node's name, so that nodes that share a broker each get their own
                              devices. The prefix $share/GROUP/ creates a shared subscription."
                          clientId:
                            description: MQTT client ID. {node} expands to the node name. A broker allows one connection per ID, so each
                              sensor on each node needs its own ID. Actuators can share an ID. If unset, the
                              ID is derived from the node, the DeviceProfile and the connection.
                            type: string
                            maxLength: 128
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([-A-Za-z0-9_.:@/]|[{]node[}])+$')
                                message: "must be letters, digits, - _ . : @ / and {node}"
                                messageExpression: "'\"' + self + '\": must be letters, digits, - _ . : @ / and {node}'"
                          sessionExpirySeconds:
                            description: How long the broker queues QoS 1 messages while the collector is disconnected. The default is
                              3600, or 0 if the broker rejects persistent sessions. With 0, the collector uses
                              a clean session and QoS 0. An MQTT 3.1.1 broker uses its own expiry time
                              instead.
                            type: integer
                            minimum: 0
                            maximum: 2592000
                          secretRef:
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
                            description: Secret with the credentials, in the DeviceProfile's namespace. It may have the keys username,
                              password and ca.crt. For MQTT and cameras, it may also have tls.crt and tls.key.
                              Only collectors mount it, and they reconnect when it changes.
                        required:
                          - address
                          - topic
                        x-kubernetes-validations:
                          - rule: self.topic.split('/').filter(level, level.contains('{device}')).size() <= 1 &&
                              self.topic.split('/').all(level, !level.contains('{device}') || level ==
                              '{device}')
                            message: "{device} must be one whole level of the topic, such as plant/{device}/values"
                            messageExpression: "'\"' + self.topic + '\": {device} must be one whole level of the topic, such as
                              plant/{device}/values'"
                            fieldPath: .topic
                          - rule: self.topic.split('/').filter(level, level.contains('{property}')).size() <= 1 &&
                              self.topic.split('/').all(level, !level.contains('{property}') || level ==
                              '{property}')
                            message: "{property} must be one whole level of the topic, such as plant/{property}/values"
                            messageExpression: "'\"' + self.topic + '\": {property} must be one whole level of the topic, such as
                              plant/{property}/values'"
                            fieldPath: .topic
                          - rule: self.topic.split('/').filter(level, level.contains('{node}')).size() <= 1 &&
                              self.topic.split('/').all(level, !level.contains('{node}') || level == '{node}')
                            message: "{node} must be one whole level of the topic, such as plant/{node}/values"
                            messageExpression: "'\"' + self.topic + '\": {node} must be one whole level of the topic, such as
                              plant/{node}/values'"
                            fieldPath: .topic
                          - rule: self.topic.split('/').all(level, level == '+' || !level.contains('+'))
                            message: + must be a whole level, such as plant/+/values
                            messageExpression: "'\"' + self.topic + '\": + must be a whole level, such as plant/+/values'"
                            fieldPath: .topic
                          - rule: "!self.topic.contains('#') || (self.topic.indexOf('#') == size(self.topic) - 1 && (size(self.topic) == 1
                              || self.topic.endsWith('/#')))"
                            message: "# must be the whole last level, such as plant/#"
                            messageExpression: "'\"' + self.topic + '\": # must be the whole last level, such as plant/#'"
                            fieldPath: .topic
                        description: Subscribes to an MQTT 5 or 3.1.1 broker. Supports JSON, single values, SenML, Influx line
                          protocol, Sparkplug B and JPEG.
                      opcua:
                        type: object
                        properties:
                          address:
                            type: string
                            maxLength: 300
                            x-kubernetes-validations:
                              - rule: self.matches(r'^opc[.]tcp:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?(\/[^
                                  ]*)?$')
                                message: must be opc.tcp://HOST:PORT/PATH
                                messageExpression: "'\"' + self + '\": must be opc.tcp://HOST:PORT/PATH'"
                            description: "Address of the server. Default port: 4840."
                          security:
                            default: SignAndEncrypt
                            description: "Security mode. With Sign, others on the network can read the traffic. With None, they can also
                              modify it. The security policy is Basic256Sha256, Aes256_Sha256_RsaPss or
                              Aes128_Sha256_RsaOaep, whichever the server offers. Default: SignAndEncrypt."
                            type: string
                            enum:
                              - SignAndEncrypt
                              - Sign
                              - None
                          secretRef:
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
                            description: Secret with the credentials, in the DeviceProfile's namespace. It may have the keys username,
                              password and ca.crt. For MQTT and cameras, it may also have tls.crt and tls.key.
                              Only collectors mount it, and they reconnect when it changes.
                        required:
                          - address
                        description: Reads from a PLC or other OPC UA server. Set each property's `field` to an OPC UA node ID, such
                          as ns=2;s=Speed or nsu=urn:press;s=Speed.
                      camera:
                        type: object
                        properties:
                          address:
                            type: string
                            minLength: 1
                            maxLength: 512
                            description: HTTP or HTTPS URL of a JPEG snapshot or an MJPEG stream. The collector detects which of the two
                              it is. {node} expands to the node name. In the path and query, {username} and
                              {password} expand to the values in the Secret of secretRef.
                          timeoutSeconds:
                            description: "Time allowed for a snapshot, or between two frames of a stream. Default: 10."
                            type: integer
                            minimum: 1
                            maximum: 3600
                          secretRef:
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
                            description: Secret with the credentials, in the DeviceProfile's namespace. It may have the keys username,
                              password and ca.crt. For MQTT and cameras, it may also have tls.crt and tls.key.
                              Only collectors mount it, and they reconnect when it changes.
                        required:
                          - address
                        x-kubernetes-validations:
                          - rule: self.address.matches(r'^https?://(([-A-Za-z0-9.]|[{]node[}])+|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?([/?]([-A-Za-z0-9._~%/?:@!$&()*+,;=]|[{](node|username|password)[}])*)?$')
                              || self.address.matches(r'^[A-Za-z]+://[^/]*@')
                            message: must be http://HOST:PORT/PATH or https://HOST:PORT/PATH, with no placeholders but {node}, {username}
                              and {password}; for RTSP, use the address of go2rtc
                            fieldPath: .address
                          - rule: "!self.address.matches(r'^[A-Za-z]+://[^/]*@')"
                            message: "must not contain credentials: put username and password in the Secret of secretRef"
                            fieldPath: .address
                          - rule: "!self.address.lowerAscii().matches(r'[?&;_](password|passwd|pass|pwd|loginpas|token|apikey)=[^{&]')"
                            message: "must not contain a password or token: write {password}, and put the value in the Secret of
                              secretRef"
                            fieldPath: .address
                          - rule: has(self.secretRef) || !(self.address.contains('{username}') || self.address.contains('{password}'))
                            message: "{username} and {password} require secretRef"
                            fieldPath: .address
                        description: Reads JPEG frames from a camera over HTTP. The collector uses Basic or Digest authentication if
                          the camera asks for it, and follows up to three redirects on the same origin.
                      frames:
                        type: object
                        properties:
                          perSecond:
                            description: "Frames to take per second from each camera, such as 0.1 for one in ten seconds. Default: 1; over
                              MQTT, every frame."
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                            maximum: 30
                          storeEverySeconds:
                            description: Stores only one frame per camera in each interval of this many seconds. Actuators still get every
                              frame. If unset, all frames are stored.
                            type: integer
                            minimum: 1
                            maximum: 86400
                          frozenAfterSeconds:
                            description: "A camera that repeats one image for this long is reported, and no longer drives actuators. 0:
                              never. Default: 30."
                            type: integer
                            minimum: 0
                            maximum: 86400
                        description: "For a sensor that gets images from a camera or as JPEG over MQTT: how many frames to take and
                          store, and when a camera counts as frozen."
                      device:
                        description: The field of a message that has the device's name. For OPC UA and cameras, give the device's name
                          itself. If unset, the name comes from {device} in the topic, or else is the node's
                          name.
                        type: string
                        minLength: 1
                        maxLength: 256
                      timestamp:
                        description: The field of a message that has the reading's time, as RFC 3339 or as Unix time in seconds,
                          milliseconds, microseconds or nanoseconds. If unset, SenML, Influx and Sparkplug B
                          messages supply their own time. A reading without a time gets its arrival time.
                        type: string
                        minLength: 1
                        maxLength: 256
                      timeZone:
                        description: Time zone of timestamps without an offset. Defaults to UTC.
                        type: string
                        maxLength: 64
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[A-Za-z][A-Za-z0-9_+-]*(\/[A-Za-z0-9_+-]+)*$')
                            message: must be an IANA time zone name, such as Europe/Berlin
                            messageExpression: "'\"' + self + '\": must be an IANA time zone name, such as Europe/Berlin'"
                      format:
                        description: Message format. JSON includes single values. If unset, any format but JPEG is detected.
                        type: string
                        enum:
                          - JSON
                          - SenML
                          - Influx
                          - SparkplugB
                          - JPEG
                      batch:
                        description: The field of a JSON message that holds a list of readings. You usually need not set it if the
                          whole message is a list, or if the list is in Telegraf's field `metrics`. If the
                          collector mistakes a message that is a list of readings for a single reading, set
                          this field to ".". An entry without a device name or a time takes it from the
                          enclosing message.
                        type: string
                        minLength: 1
                        maxLength: 256
                      quality:
                        type: object
                        properties:
                          field:
                            type: string
                            minLength: 1
                            maxLength: 256
                            description: Name of the quality flag, such as q. The collector first looks for the flag next to the value,
                              such as at temp.q for the value temp.v. If it is not there, the collector looks
                              for it from the top level of the message.
                          good:
                            x-kubernetes-list-type: set
                            description: 'Flags that mark a value as good, ignoring case. Default: "true", "1", "192" and Good.'
                            minItems: 1
                            maxItems: 16
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 64
                        required:
                          - field
                        description: "For JSON and Influx messages: drops a value whose quality flag is not good. A value without a
                          flag is kept."
                      requestRebirth:
                        description: "For Sparkplug B: whether the collector sends Node Control/Rebirth to a publisher whose birth
                          message it has missed. Defaults to true."
                        type: boolean
                      stepSeconds:
                        description: Aggregates readings into one row per device and fixed interval. If unset, one row per message.
                        type: integer
                        minimum: 1
                        maximum: 86400
                      properties:
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - name
                        description: The values to read from each message, which become the columns of a row. A value must be a number
                          or a numeric string; true and ON are read as 1. Required unless the sensor reads
                          camera frames.
                        minItems: 1
                        maxItems: 256
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 63
                              x-kubernetes-validations:
                                - rule: self.matches(r'^[^"\x00-\x1f\x7f]+$')
                                  message: must be a name without quotes or control characters
                                  messageExpression: "'\"' + self + '\": must be a name without quotes or control characters'"
                              description: Column name that EdgeModels refer to.
                            field:
                              description: Where the value is. For JSON, give a path such as payload.speed, values.0 or
                                readings[name=speed].value. For SenML and Sparkplug B, give the name of the
                                record or metric. For OPC UA, give the node ID. Defaults to the property's
                                `name`.
                              type: string
                              minLength: 1
                              maxLength: 256
                            index:
                              description: "OPC UA only: array index, from 0."
                              type: integer
                              minimum: 0
                              maximum: 1000000
                            values:
                              x-kubernetes-list-type: map
                              x-kubernetes-list-map-keys:
                                - text
                              description: Maps strings such as heat and cool to numbers, before `scale` applies. The words on, off, true,
                                false, yes and no need no entry.
                              minItems: 1
                              maxItems: 64
                              type: array
                              items:
                                type: object
                                properties:
                                  text:
                                    type: string
                                    minLength: 1
                                    maxLength: 128
                                    description: The string, with exact case. Quote ON, OFF, yes and no in YAML.
                                  value:
                                    type: number
                                    minimum: -1000000000000000
                                    maximum: 1000000000000000
                                    description: The number it maps to.
                                required:
                                  - text
                                  - value
                            scale:
                              default: 1
                              description: "Factor applied to the value. Default: 1."
                              type: number
                              minimum: -1000000000000000
                              maximum: 1000000000000000
                            offset:
                              default: 0
                              description: "Added after scaling. Default: 0."
                              type: number
                              minimum: -1000000000000000
                              maximum: 1000000000000000
                            minimum:
                              description: Lower values are clamped to this.
                              type: number
                              minimum: -1000000000000000
                              maximum: 1000000000000000
                            maximum:
                              description: Higher values are clamped to this.
                              type: number
                              minimum: -1000000000000000
                              maximum: 1000000000000000
                            default:
                              description: The value to store if a row gets no reading of this property. If unset, the value is missing.
                              type: number
                              minimum: -1000000000000000
                              maximum: 1000000000000000
                            carryForwardSeconds:
                              description: How long the last value is reused, for a value that is sent only when it changes. A row without
                                the value gets the device's last value, if that is at most this many seconds
                                old. A reused value takes precedence over the property's `default`.
                              type: integer
                              minimum: 1
                              maximum: 31536000
                            median:
                              description: Window size of a median filter that removes single outliers. Must be odd.
                              type: integer
                              minimum: 3
                              maximum: 15
                            aggregate:
                              default: Mean
                              description: "How values within one stepSeconds interval are combined. Default: Mean."
                              type: string
                              enum:
                                - Mean
                                - Minimum
                                - Maximum
                                - Sum
                                - Last
                                - Count
                            validRange:
                              description: A reading outside this range counts as missing. It is checked before `scale` applies.
                              type: object
                              properties:
                                minimum:
                                  description: Lowest valid value.
                                  type: number
                                maximum:
                                  description: Highest valid value.
                                  type: number
                              x-kubernetes-validations:
                                - rule: "!has(self.minimum) || !has(self.maximum) || self.minimum <= self.maximum"
                                  message: must not be greater than maximum
                                  fieldPath: .minimum
                            whenMissing:
                              description: "What to do after a bad reading, such as one outside `validRange`. Hold: reuse the last good
                                value for up to `carryForwardSeconds`. Skip: treat the value as missing. A
                                sample with a missing value is skipped, unless the EdgeModel's `missing`
                                imputes one. Default: Skip."
                              type: string
                              enum:
                                - Skip
                                - Hold
                          required:
                            - name
                          x-kubernetes-validations:
                            - rule: "!has(self.whenMissing) || self.whenMissing != 'Hold' || has(self.carryForwardSeconds)"
                              message: Hold requires carryForwardSeconds, which limits the age of the value
                              fieldPath: .whenMissing
                            - rule: self.aggregate != 'Count' || !has(self.default)
                              message: "cannot be used with Count, which is 0 without readings: remove it"
                              fieldPath: .default
                            - rule: self.aggregate != 'Count' || !has(self.carryForwardSeconds)
                              message: "cannot be used with Count, which is 0 without readings: remove it"
                              fieldPath: .carryForwardSeconds
                            - rule: "!has(self.median) || self.median % 2 == 1"
                              message: must be an odd number
                              fieldPath: .median
                            - rule: "!has(self.minimum) || !has(self.maximum) || self.minimum <= self.maximum"
                              message: must not be greater than maximum
                              fieldPath: .minimum
                            - rule: "!(self.name.lowerAscii() in ['time', 'device', 'rowid'])"
                              message: "is a reserved column name: choose another name, and put the message field in field"
                              messageExpression: "'\"' + self.name + '\": is a reserved column name: choose another name, and put the
                                message field in field'"
                              fieldPath: .name
                      retentionSeconds:
                        default: 2592000
                        description: "How long rows or frames are kept. Default: 30 days. Default: 2592000."
                        type: integer
                        minimum: 60
                        maximum: 315360000
                      maximumSize:
                        default: 1Gi
                        description: "Disk space limit for the rows or frames on each node. The oldest are deleted first. Default:
                          1Gi."
                        type: string
                        maxLength: 8
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[1-9][0-9]{0,5}(Mi|Gi|Ti)$')
                            message: must be a size such as 500Mi or 1Gi
                            messageExpression: "'\"' + self + '\": must be a size such as 500Mi or 1Gi'"
                    required:
                      - name
                    x-kubernetes-validations:
                      - rule: "(has(self.mqtt) ? 1 : 0) + (has(self.opcua) ? 1 : 0) + (has(self.camera) ? 1 : 0) == 1"
                        message: must set exactly one of mqtt, opcua and camera
                      - rule: has(self.properties) || (has(self.camera) || (has(self.format) && self.format == 'JPEG'))
                        message: list the columns of a row
                        fieldPath: .properties
                        reason: FieldValueRequired
                      - rule: "!(has(self.camera) || (has(self.format) && self.format == 'JPEG')) || !has(self.properties)"
                        message: "does not apply to the frames of a camera: remove it"
                        fieldPath: .properties
                      - rule: "!(has(self.camera) || (has(self.format) && self.format == 'JPEG')) || !has(self.timestamp)"
                        message: "does not apply to the frames of a camera: remove it"
                        fieldPath: .timestamp
                      - rule: "!(has(self.camera) || (has(self.format) && self.format == 'JPEG')) || !has(self.stepSeconds)"
                        message: "does not apply to the frames of a camera: remove it"
                        fieldPath: .stepSeconds
                      - rule: (has(self.camera) || (has(self.format) && self.format == 'JPEG')) || !has(self.frames)
                        message: requires camera, or mqtt with format JPEG
                        fieldPath: .frames
                      - rule: "!has(self.camera) || !has(self.device) || self.device.matches(r'^[^/+# ]([^/+#]{0,126}[^/+# ])?$')"
                        message: "must be a name of at most 128 characters without /, + and #"
                        messageExpression: "'\"' + self.device + '\": must be a name of at most 128 characters without /, + and #'"
                        fieldPath: .device
                      - rule: "!(has(self.format) && self.format == 'JPEG') || !has(self.device)"
                        message: "a JPEG has no fields: put {device} in the topic"
                        fieldPath: .device
                      - rule: "!(has(self.format) && self.format == 'JPEG') || !has(self.mqtt) ||
                          !self.mqtt.topic.contains('{property}')"
                        message: "a JPEG has no properties: use {label} or + in the topic"
                        fieldPath: .mqtt
                      - rule: "!(has(self.format) && self.format == 'JPEG') || !has(self.mqtt) || !self.mqtt.topic.contains('{label}')
                          || (('/' + self.mqtt.topic + '/').contains('/{label}/') &&
                          self.mqtt.topic.indexOf('{label}') == self.mqtt.topic.lastIndexOf('{label}'))"
                        message: "{label} must be one whole level of the topic, such as frigate/{device}/{label}/snapshot"
                        fieldPath: .mqtt
                      - rule: "!has(self.device) || !has(self.mqtt) || !self.mqtt.topic.contains('{device}')"
                        message: "the topic already has {device}: remove one of the two"
                        fieldPath: .device
                      - rule: "!has(self.opcua) || !has(self.timestamp)"
                        message: "OPC UA values are timestamped on arrival: remove it"
                        fieldPath: .timestamp
                      - rule: "!has(self.timeZone) || has(self.timestamp)"
                        message: "requires timestamp: set it, or remove timeZone"
                        fieldPath: .timeZone
                      - rule: "!has(self.format) || has(self.mqtt)"
                        message: "applies to mqtt only: remove it"
                        fieldPath: .format
                      - rule: "!has(self.batch) || (has(self.mqtt) && (!has(self.format) || self.format == 'JSON'))"
                        message: "applies to JSON over mqtt only: remove it"
                        fieldPath: .batch
                      - rule: "!has(self.quality) || (has(self.mqtt) && (!has(self.format) || self.format == 'JSON' || self.format ==
                          'Influx'))"
                        message: "applies to JSON and Influx over mqtt only: remove it"
                        fieldPath: .quality
                      - rule: "!has(self.timestamp) || !has(self.format) || self.format == 'JSON' || self.format == 'Influx' ||
                          self.format == 'JPEG'"
                        message: "SenML and Sparkplug B carry their own times: remove it"
                        fieldPath: .timestamp
                      - rule: "!has(self.requestRebirth) || (has(self.mqtt) && (has(self.format) ? self.format == 'SparkplugB' :
                          self.mqtt.topic.contains('spBv1.0/')))"
                        message: "applies to Sparkplug B only: remove it"
                        fieldPath: .requestRebirth
                      - rule: (has(self.mqtt) && has(self.stepSeconds)) || !has(self.properties) || self.properties.all(p, p.aggregate
                          != 'Count')
                        message: aggregate Count requires mqtt and stepSeconds
                        fieldPath: .properties
                      - rule: has(self.opcua) || !has(self.properties) || self.properties.all(p, !has(p.index))
                        message: "index is for OPC UA arrays: select an element of a JSON list with a field such as values.0"
                        fieldPath: .properties
                actuators:
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  description: Commands that nodes send to devices, based on predictions for the latest readings.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be a name of at most 63 lower-case letters, digits and -
                            messageExpression: "'\"' + self + '\": must be a name of at most 63 lower-case letters, digits and -'"
                        description: Name used in messages and metrics.
                      mqtt:
                        type: object
                        properties:
                          address:
                            type: string
                            maxLength: 300
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(mqtts?:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?|wss?:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?(\/[-A-Za-z0-9._~%/]*)?)$')
                                message: must be mqtts://HOST:PORT, or mqtt://HOST:PORT without TLS; for WebSockets wss://HOST:PORT/PATH or
                                  ws://HOST:PORT/PATH
                                messageExpression: "'\"' + self + '\": must be mqtts://HOST:PORT, or mqtt://HOST:PORT without TLS; for
                                  WebSockets wss://HOST:PORT/PATH or ws://HOST:PORT/PATH'"
                            description: "Address of the broker. Default ports: 8883 for mqtts, 1883 for mqtt, 443 for wss and 80 for ws."
                          topic:
                            type: string
                            minLength: 1
                            maxLength: 256
                            pattern: ^[^+#]+$
                            x-kubernetes-validations:
                              - rule: "!self.contains('+') && !self.contains('#')"
                                message: "must be a topic without + and #"
                            description: Topic to publish to. {device} and {node} expand to the device and node names.
                          clientId:
                            description: MQTT client ID. {node} expands to the node name. A broker allows one connection per ID, so each
                              sensor on each node needs its own ID. Actuators can share an ID. If unset, the
                              ID is derived from the node, the DeviceProfile and the connection.
                            type: string
                            maxLength: 128
                            x-kubernetes-validations:
                              - rule: self.matches(r'^([-A-Za-z0-9_.:@/]|[{]node[}])+$')
                                message: "must be letters, digits, - _ . : @ / and {node}"
                                messageExpression: "'\"' + self + '\": must be letters, digits, - _ . : @ / and {node}'"
                          secretRef:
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
                            description: Secret with the credentials, in the DeviceProfile's namespace. It may have the keys username,
                              password and ca.crt. For MQTT and cameras, it may also have tls.crt and tls.key.
                              Only collectors mount it, and they reconnect when it changes.
                        required:
                          - address
                          - topic
                        x-kubernetes-validations:
                          - rule: self.topic.split('/').filter(level, level.contains('{device}')).size() <= 1 &&
                              self.topic.split('/').all(level, !level.contains('{device}') || level ==
                              '{device}')
                            message: "{device} must be one whole level of the topic, such as plant/{device}/values"
                            messageExpression: "'\"' + self.topic + '\": {device} must be one whole level of the topic, such as
                              plant/{device}/values'"
                            fieldPath: .topic
                          - rule: self.topic.split('/').filter(level, level.contains('{node}')).size() <= 1 &&
                              self.topic.split('/').all(level, !level.contains('{node}') || level == '{node}')
                            message: "{node} must be one whole level of the topic, such as plant/{node}/values"
                            messageExpression: "'\"' + self.topic + '\": {node} must be one whole level of the topic, such as
                              plant/{node}/values'"
                            fieldPath: .topic
                          - rule: "!self.topic.contains('{property}')"
                            message: "{property} is for sensors and cannot be used in an actuator topic"
                            messageExpression: "'\"' + self.topic + '\": {property} is for sensors and cannot be used in an actuator
                              topic'"
                            fieldPath: .topic
                        description: Publishes to an MQTT topic.
                      opcua:
                        type: object
                        properties:
                          address:
                            type: string
                            maxLength: 300
                            x-kubernetes-validations:
                              - rule: self.matches(r'^opc[.]tcp:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?(\/[^
                                  ]*)?$')
                                message: must be opc.tcp://HOST:PORT/PATH
                                messageExpression: "'\"' + self + '\": must be opc.tcp://HOST:PORT/PATH'"
                            description: "Address of the server. Default port: 4840."
                          security:
                            default: SignAndEncrypt
                            description: "Security mode. With Sign, others on the network can read the traffic. With None, they can also
                              modify it. The security policy is Basic256Sha256, Aes256_Sha256_RsaPss or
                              Aes128_Sha256_RsaOaep, whichever the server offers. Default: SignAndEncrypt."
                            type: string
                            enum:
                              - SignAndEncrypt
                              - Sign
                              - None
                          secretRef:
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
                            description: Secret with the credentials, in the DeviceProfile's namespace. It may have the keys username,
                              password and ca.crt. For MQTT and cameras, it may also have tls.crt and tls.key.
                              Only collectors mount it, and they reconnect when it changes.
                          nodeId:
                            type: string
                            maxLength: 256
                            x-kubernetes-validations:
                              - rule: self.matches(r'^(ns=[0-9]{1,5};|nsu=[^;]+;)?[isgb]=.+$')
                                message: must be a node ID, such as ns=2;s=Speed
                                messageExpression: "'\"' + self + '\": must be a node ID, such as ns=2;s=Speed'"
                            description: ID of the OPC UA node to write, such as ns=2;s=Valve or nsu=urn:press;s=Valve. The payload is
                              converted to that OPC UA node's data type.
                        required:
                          - address
                          - nodeId
                        description: Writes to a PLC or other OPC UA server.
                      model:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            message: "must be a name: lower-case letters, digits, - and ."
                            messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                        description: The EdgeModel whose predictions drive the actuator. The node's agent runs it on each new row or
                          window of rows. It must be in the same namespace and set `inputs`.
                      dataset:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches(r'^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            message: "must be a name: lower-case letters, digits, - and ."
                            messageExpression: "'\"' + self + '\": must be a name: lower-case letters, digits, - and .'"
                        description: The profile's data set that feeds the model. It must set `sensor`.
                      switchOn:
                        type: object
                        properties:
                          atLeast:
                            description: The device is switched on when the prediction is at least this number. The prediction is a class
                              index (from 0), the value of a single-output model, or a forecast's first step.
                            type: number
                            minimum: -1000000000000000
                            maximum: 1000000000000000
                          class:
                            description: The predicted class that switches the device on. Name one of the EdgeModel's classes or, for an
                              autoencoder, `normal` or `anomaly`. Set either `class` or `atLeast`.
                            type: string
                            minLength: 1
                            maxLength: 256
                          payload:
                            type: string
                            maxLength: 4096
                            description: Payload to send. {device} becomes the device's name, escaped if the payload is JSON. {value}
                              becomes the predicted number or class index. In the payload of `failSafe`,
                              {value} becomes null.
                        required:
                          - payload
                        x-kubernetes-validations:
                          - rule: has(self.atLeast) != has(self.class)
                            message: set exactly one of atLeast and class
                        description: The command to send when the prediction reaches switchOn.atLeast, or is switchOn.class.
                      switchOff:
                        type: object
                        properties:
                          below:
                            description: A prediction less than this number switches the device off.
                            type: number
                            minimum: -1000000000000000
                            maximum: 1000000000000000
                          class:
                            description: The predicted class that switches the device off. It must differ from switchOn.class. Set either
                              `class` or `below`.
                            type: string
                            minLength: 1
                            maxLength: 256
                          payload:
                            type: string
                            maxLength: 4096
                            description: Payload to send. {device} becomes the device's name, escaped if the payload is JSON. {value}
                              becomes the predicted number or class index. In the payload of `failSafe`,
                              {value} becomes null.
                        required:
                          - payload
                        x-kubernetes-validations:
                          - rule: has(self.below) != has(self.class)
                            message: set exactly one of below and class
                        description: The command to send when the prediction is less than switchOff.below, or is switchOff.class. If a
                          prediction triggers neither switchOn nor switchOff, the device keeps its state.
                      setPoint:
                        type: object
                        properties:
                          minimum:
                            description: Lower predictions are clamped to this value.
                            type: number
                            minimum: -1000000000000000
                            maximum: 1000000000000000
                          maximum:
                            description: Higher predictions are clamped to this value.
                            type: number
                            minimum: -1000000000000000
                            maximum: 1000000000000000
                          payload:
                            description: "Payload to send. {value} becomes the prediction and {device} the device's name. Default:
                              {value}."
                            type: string
                            maxLength: 4096
                        x-kubernetes-validations:
                          - rule: "!has(self.minimum) || !has(self.maximum) || self.minimum <= self.maximum"
                            message: must not be greater than maximum
                            fieldPath: .minimum
                          - rule: "!has(self.payload) || self.payload.contains('{value}')"
                            message: must contain {value}
                            fieldPath: .payload
                        description: Sends the prediction as a number, such as 21.5. Requires failSafe.
                      holdSeconds:
                        description: Minimum time between two switches of a device. It does not delay the failSafe payload.
                        type: integer
                        minimum: 0
                        maximum: 86400
                      repeatSeconds:
                        description: "How often the actuator resends the current state, set point or failSafe payload. 0 means never.
                          With MQTT 5, this is also how long the broker queues these payloads for an offline
                          device. If `holdSeconds` is set, the broker queues them for only 1 s. A prediction
                          that is sent once, for a rule engine, does not expire. Default: 30."
                        type: integer
                        minimum: 0
                        maximum: 86400
                      failSafe:
                        type: object
                        properties:
                          afterSeconds:
                            type: integer
                            minimum: 1
                            maximum: 86400
                            description: Seconds without a prediction until the payload is sent.
                          payload:
                            type: string
                            maxLength: 4096
                            description: Payload to send. {device} becomes the device's name, escaped if the payload is JSON. {value}
                              becomes the predicted number or class index. In the payload of `failSafe`,
                              {value} becomes null.
                        required:
                          - afterSeconds
                          - payload
                        description: The command that puts a device into a safe state when its predictions stop, because readings, the
                          model or the agent are missing.
                    required:
                      - name
                      - model
                      - dataset
                    x-kubernetes-validations:
                      - rule: has(self.mqtt) != has(self.opcua)
                        message: must set exactly one of mqtt and opcua
                      - rule: has(self.switchOn) == has(self.switchOff)
                        message: switchOn and switchOff must be set together; omit both to send every prediction
                      - rule: "!has(self.switchOn) || has(self.failSafe)"
                        message: switchOn and switchOff require failSafe, which is sent when predictions stop
                      - rule: "!(has(self.switchOn) && has(self.switchOff)) || !has(self.switchOff.below) ||
                          !has(self.switchOn.atLeast) || self.switchOff.below <= self.switchOn.atLeast"
                        message: below must not be greater than switchOn.atLeast
                        fieldPath: .switchOff
                      - rule: "!(has(self.switchOn) && has(self.switchOff)) || (has(self.switchOn.class) ? has(self.switchOff.class)
                          && self.switchOff.class != self.switchOn.class : !has(self.switchOff.class))"
                        message: switchOn and switchOff must have either thresholds or two different classes
                        fieldPath: .switchOff
                      - rule: "!has(self.holdSeconds) || has(self.switchOn)"
                        message: requires switchOn and switchOff
                        fieldPath: .holdSeconds
                      - rule: "!has(self.setPoint) || !has(self.switchOn)"
                        message: cannot be combined with switchOn and switchOff
                        fieldPath: .setPoint
                      - rule: "!has(self.setPoint) || has(self.failSafe)"
                        message: requires failSafe, which is sent when predictions stop
                        fieldPath: .setPoint
                      - rule: "!has(self.repeatSeconds) || has(self.failSafe)"
                        message: "requires failSafe: single predictions are not repeated"
                        fieldPath: .repeatSeconds
                microcontrollers:
                  type: object
                  properties:
                    models:
                      minItems: 1
                      maxItems: 4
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
                            description: EdgeModel in the same namespace, with a .tflite source. The nodes must serve it, and the chart
                              value agent.tfliteDownloads must list it.
                          mqtt:
                            type: object
                            properties:
                              address:
                                type: string
                                maxLength: 300
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^(mqtts?:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?|wss?:\/\/([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9a-fA-F:.]+\])(:[0-9]{1,5})?(\/[-A-Za-z0-9._~%/]*)?)$')
                                    message: must be mqtts://HOST:PORT, or mqtt://HOST:PORT without TLS; for WebSockets wss://HOST:PORT/PATH or
                                      ws://HOST:PORT/PATH
                                    messageExpression: "'\"' + self + '\": must be mqtts://HOST:PORT, or mqtt://HOST:PORT without TLS; for
                                      WebSockets wss://HOST:PORT/PATH or ws://HOST:PORT/PATH'"
                                description: "Address of the broker. Default ports: 8883 for mqtts, 1883 for mqtt, 443 for wss and 80 for ws."
                              topic:
                                type: string
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^([^+#{}]|[{]node[}])+$')
                                    message: "must be a topic without +, # and placeholders other than {node}"
                                    messageExpression: "'\"' + self + '\": must be a topic without +, # and placeholders other than {node}'"
                                description: Topic of the retained message. {node} expands to the node name. If nodes share a broker, the
                                  topic must contain {node}.
                              clientId:
                                description: MQTT client ID. {node} expands to the node name. A broker allows one connection per ID, so each
                                  sensor on each node needs its own ID. Actuators can share an ID. If unset,
                                  the ID is derived from the node, the DeviceProfile and the connection.
                                type: string
                                maxLength: 128
                                x-kubernetes-validations:
                                  - rule: self.matches(r'^([-A-Za-z0-9_.:@/]|[{]node[}])+$')
                                    message: "must be letters, digits, - _ . : @ / and {node}"
                                    messageExpression: "'\"' + self + '\": must be letters, digits, - _ . : @ / and {node}'"
                              secretRef:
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
                                description: Secret with the credentials, in the DeviceProfile's namespace. It may have the keys username,
                                  password and ca.crt. For MQTT and cameras, it may also have tls.crt and
                                  tls.key. Only collectors mount it, and they reconnect when it changes.
                            required:
                              - address
                              - topic
                            description: Where the version, size and digest are announced. The broker must allow retained messages.
                        required:
                          - name
                          - mqtt
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      x-kubernetes-validations:
                        - rule: self.all(a, self.exists_one(b, b.mqtt.address == a.mqtt.address && b.mqtt.topic == a.mqtt.topic))
                          message: "each model needs its own topic: a topic retains only one message"
                      description: Models to offer. Each node offers the version that it serves.
                    coapPort:
                      description: UDP port on each node for CoAP block transfer, usually 5683.
                      type: integer
                      minimum: 1024
                      maximum: 65535
                    httpPort:
                      description: TCP port on each node for HTTP range requests.
                      type: integer
                      minimum: 1024
                      maximum: 65535
                    address:
                      description: The address on which each node offers downloads, and which it announces to devices. Use it if
                        each node has a separate network for its devices, and all nodes have the same address
                        there, such as 192.168.4.1. Requires the chart value collector.hostNetwork. If unset,
                        each node announces its node address, and HTTP listens on all interfaces.
                      type: string
                      maxLength: 45
                      x-kubernetes-validations:
                        - rule: self.matches(r'^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F:.]+)$')
                          message: must be an IPv4 or IPv6 address
                          messageExpression: "'\"' + self + '\": must be an IPv4 or IPv6 address'"
                  required:
                    - models
                  x-kubernetes-validations:
                    - rule: has(self.coapPort) || has(self.httpPort)
                      message: set coapPort, httpPort or both
                  description: Lets devices download the .tflite files of models from their node. Downloads are neither
                    authenticated nor encrypted, so devices must verify the signature.
                link:
                  type: object
                  properties:
                    technology:
                      type: string
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: "!(self in ['ZigBee', 'BLE', 'LoRaWAN'])"
                          message: "cannot carry training: make such devices sensors of a gateway (spec.sensors), and describe the link
                            of the gateway here"
                          messageExpression: "'\"' + self + '\": cannot carry training: make such devices sensors of a gateway
                            (spec.sensors), and describe the link of the gateway here'"
                        - rule: self in ['WiFi', 'NBIoT', 'Ethernet', 'LTE', '5G', 'ZigBee', 'BLE', 'LoRaWAN']
                          message: must be one of WiFi, NBIoT, Ethernet, LTE, 5G; for another link, set only bandwidth
                          messageExpression: "'\"' + self + '\": must be one of WiFi, NBIoT, Ethernet, LTE, 5G; for another link, set
                            only bandwidth'"
                      description: "The kind of link: WiFi, NBIoT, Ethernet, LTE or 5G. WiFi implies 12500k bytes per second and 10
                        ms of latency, and NBIoT 2500 bytes per second and 10 s. For the others, you must set
                        `bandwidth`. ZigBee, BLE and LoRaWAN cannot carry training and are rejected. Connect
                        such devices as sensors of a gateway node."
                    bandwidth:
                      description: Bandwidth in bytes per second, such as 1250k for 10 Mbit/s. It applies in each direction unless
                        uploadBandwidth is set. Required unless `technology` is WiFi or NBIoT.
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                    uploadBandwidth:
                      description: Bandwidth from the node to the hub, in bytes per second. Defaults to bandwidth.
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                    bytesPerDay:
                      description: Bytes that each node may download and upload per day in total, such as 50M. The traffic of all
                        campaigns and rollouts counts. A round asks a node to train only if enough of this
                        allowance is left. A rollout continues even if the allowance is used up. Unlimited if
                        unset.
                      x-kubernetes-int-or-string: true
                      pattern: ^([0-9]+|[0-9]+\.[0-9]+)(m|k|Ki|M|Mi|G|Gi|T|Ti)?$
                  x-kubernetes-validations:
                    - rule: has(self.bandwidth) || (has(self.technology) && self.technology in ['WiFi', 'NBIoT', 'ZigBee', 'BLE',
                        'LoRaWAN'])
                      message: set it in bytes per second, such as 1250k for 10 Mbit/s; only technology WiFi and NBIoT have a
                        default
                      fieldPath: .bandwidth
                      reason: FieldValueRequired
                    - rule: "!has(self.bandwidth) || !string(self.bandwidth).matches('[bBst]$')"
                      message: must be bytes per second without a unit, such as 1250k for 10 Mbit/s
                      messageExpression: "'\"' + string(self.bandwidth) + '\": must be bytes per second without a unit, such as
                        1250k for 10 Mbit/s'"
                      fieldPath: .bandwidth
                    - rule: "!has(self.bandwidth) || !isQuantity(string(self.bandwidth)) ||
                        quantity(string(self.bandwidth)).compareTo(quantity('1Ki')) >= 0"
                      message: must be at least 1Ki bytes per second
                      messageExpression: "'\"' + string(self.bandwidth) + '\": must be at least 1Ki bytes per second'"
                      fieldPath: .bandwidth
                    - rule: "!has(self.uploadBandwidth) || !string(self.uploadBandwidth).matches('[bBst]$')"
                      message: must be bytes per second without a unit, such as 250k for 2 Mbit/s
                      messageExpression: "'\"' + string(self.uploadBandwidth) + '\": must be bytes per second without a unit, such
                        as 250k for 2 Mbit/s'"
                      fieldPath: .uploadBandwidth
                    - rule: "!has(self.uploadBandwidth) || !isQuantity(string(self.uploadBandwidth)) ||
                        quantity(string(self.uploadBandwidth)).compareTo(quantity('1Ki')) >= 0"
                      message: must be at least 1Ki bytes per second
                      messageExpression: "'\"' + string(self.uploadBandwidth) + '\": must be at least 1Ki bytes per second'"
                      fieldPath: .uploadBandwidth
                    - rule: "!has(self.bytesPerDay) || !string(self.bytesPerDay).matches('[bBst]$')"
                      message: must be bytes without a unit, such as 50M for 50 MB
                      messageExpression: "'\"' + string(self.bytesPerDay) + '\": must be bytes without a unit, such as 50M for 50
                        MB'"
                      fieldPath: .bytesPerDay
                    - rule: "!has(self.bytesPerDay) || !isQuantity(string(self.bytesPerDay)) ||
                        quantity(string(self.bytesPerDay)).compareTo(quantity('1Ki')) >= 0"
                      message: must be at least 1Ki bytes
                      messageExpression: "'\"' + string(self.bytesPerDay) + '\": must be at least 1Ki bytes'"
                      fieldPath: .bytesPerDay
                  description: Network link from each node to the hub.
              required:
                - nodeSelector
              x-kubernetes-validations:
                - rule: self.datasets.all(d, !has(d.sensor) || (has(self.sensors) && self.sensors.exists(s, s.name ==
                    d.sensor)))
                  message: sensor must name an entry of sensors
                  fieldPath: .datasets
                - rule: "!has(self.actuators) || self.actuators.all(a, self.datasets.exists(d, d.name == a.dataset &&
                    has(d.sensor)))"
                  message: dataset must name an entry of datasets that has a sensor
                  fieldPath: .actuators
                - rule: "!has(self.actuators) || !has(self.sensors) || self.actuators.all(a, !(has(a.switchOn) ||
                    has(a.setPoint)) || (has(a.mqtt) && (a.mqtt.topic.contains('{device}') ||
                    ((!has(a.switchOn) || (has(a.switchOn.payload) &&
                    a.switchOn.payload.contains('{device}'))) && (!has(a.switchOff) ||
                    (has(a.switchOff.payload) && a.switchOff.payload.contains('{device}'))) &&
                    (!has(a.setPoint) || (has(a.setPoint.payload) && a.setPoint.payload.contains('{device}')))
                    && (!has(a.failSafe) || (has(a.failSafe.payload) &&
                    a.failSafe.payload.contains('{device}')))))) || !self.datasets.exists(d, d.name ==
                    a.dataset && has(d.sensor) && self.sensors.exists(s, s.name == d.sensor && has(s.mqtt) &&
                    (has(s.device) || s.mqtt.topic.contains('{device}')))))"
                  message: "several devices would switch one target: add {device} to the actuator topic or to all its payloads,
                    or limit its sensor to one device"
                  fieldPath: .actuators
              description: Desired state.
            status:
              type: object
              properties:
                observedGeneration:
                  description: metadata.generation that this status was computed for; -1 until first reconciled.
                  type: integer
                  minimum: -1
                attention:
                  description: "ATTENTION column: the most important problem, in a few words for people. Omitted if all is
                    well."
                  type: string
                  maxLength: 120
                matchedNodes:
                  description: Nodes that match the selector.
                  type: integer
                  minimum: 0
                readyNodes:
                  description: Nodes that match and are Ready.
                  type: integer
                  minimum: 0
                collectors:
                  description: Nodes whose collector is connected to the hub.
                  type: integer
                  minimum: 0
                devices:
                  description: Devices that recently sent readings, counted once per sensor.
                  type: integer
                  minimum: 0
                failSafeDevices:
                  description: Devices in fail-safe because predictions stopped, counted per actuator. Omitted if zero.
                  type: integer
                  minimum: 1
                expectedCollectors:
                  type: integer
                  minimum: 0
                  description: Ready nodes that should run a collector.
                failingCollectors:
                  type: integer
                  minimum: 0
                  description: Connected collectors that report a problem with a sensor or actuator.
                droppedReadings:
                  type: integer
                  minimum: 0
                  description: Number of readings that were dropped because they were invalid or late, or because there was no
                    space. The total covers the connected collectors, each since it last started. The number
                    may lag, but is updated at least whenever it doubles.
                sensors:
                  description: Counts for each sensor, summed over the connected collectors.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: Its name in the spec.
                      collectors:
                        type: integer
                        minimum: 0
                        description: Connected collectors that run it.
                      failing:
                        type: integer
                        minimum: 0
                        description: Connected collectors that report a problem with it.
                      devices:
                        type: integer
                        minimum: 0
                        description: Devices that recently sent readings.
                      droppedReadings:
                        type: integer
                        minimum: 0
                        description: Number of readings that were dropped because they were invalid or late, or because there was no
                          space. The total covers the connected collectors, each since it last started. The
                          number may lag, but is updated at least whenever it doubles.
                    required:
                      - name
                      - collectors
                      - failing
                      - devices
                      - droppedReadings
                actuators:
                  description: Counts for each actuator, summed over the connected collectors.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: Its name in the spec.
                      collectors:
                        type: integer
                        minimum: 0
                        description: Connected collectors that run it.
                      failing:
                        type: integer
                        minimum: 0
                        description: Connected collectors that report a problem with it.
                      failSafeNodes:
                        type: integer
                        minimum: 0
                        description: Nodes with a device in fail-safe.
                      failSafeDevices:
                        type: integer
                        minimum: 0
                        description: Devices in fail-safe.
                    required:
                      - name
                      - collectors
                      - failing
                      - failSafeNodes
                      - failSafeDevices
                problemNodes:
                  description: At most 50 nodes with a problem. Those with a device in fail-safe come first.
                  maxItems: 50
                  type: array
                  items:
                    type: object
                    properties:
                      node:
                        type: string
                        maxLength: 253
                        description: Name of the node.
                      source:
                        description: The sensor, actuator or offered model that has the problem.
                        type: string
                        maxLength: 253
                      reason:
                        type: string
                        maxLength: 64
                        description: FailSafe, NodeNotReady, NodeUnreachable, or a reason that the collector or its pod reports.
                      message:
                        type: string
                        maxLength: 512
                        description: Details.
                    required:
                      - node
                      - reason
                      - message
                skipped:
                  maxProperties: 64
                  description: Dropped messages, readings and values, counted by reason. The total covers the connected
                    collectors, each since it last started. A count may lag, but is updated at least whenever
                    it doubles.
                  type: object
                  additionalProperties:
                    type: integer
                    minimum: 0
                guessed:
                  maxProperties: 64
                  description: Stored but uncertain readings and values, such as carried-forward ones, counted by reason. The
                    total covers the connected collectors, each since it last started. A count may lag, but is
                    updated at least whenever it doubles.
                  type: object
                  additionalProperties:
                    type: integer
                    minimum: 0
                ignored:
                  maxProperties: 64
                  description: Rows that actuators did not act on, counted by reason. The total covers the connected collectors,
                    each since it last started. A count may lag, but is updated at least whenever it doubles.
                  type: object
                  additionalProperties:
                    type: integer
                    minimum: 0
                twins:
                  type: object
                  properties:
                    total:
                      type: integer
                      minimum: 0
                      description: "Twins on the hub: one for each device, data set and node."
                    stale:
                      type: integer
                      minimum: 0
                      description: Twins whose node is not connected.
                    predicted:
                      type: integer
                      minimum: 0
                      description: Twins that have a prediction.
                    silentNodes:
                      type: integer
                      minimum: 0
                      description: Nodes that should report but are not connected. Their twins are stale or missing.
                    dropped:
                      maxProperties: 64
                      description: Counts the updates of twins that the hub has dropped since it started, by reason. A count may
                        lag, but is updated at least whenever it doubles.
                      type: object
                      additionalProperties:
                        type: integer
                        minimum: 0
                  required:
                    - total
                    - stale
                    - predicted
                    - silentNodes
                  description: Counts of twins, which hold devices' latest predictions. Covers all data sets with `report`.
                offeredVersions:
                  description: Versions that the connected collectors announce to microcontrollers.
                  maxItems: 50
                  type: array
                  items:
                    type: object
                    properties:
                      model:
                        type: string
                        maxLength: 253
                        description: Name of the EdgeModel.
                      version:
                        type: integer
                        minimum: 1
                        description: The announced version.
                      nodes:
                        type: integer
                        minimum: 1
                        description: Nodes that announce it.
                    required:
                      - model
                      - version
                      - nodes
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
                          datasets:
                            description: Data sets that have the problem.
                            maxItems: 3
                            type: array
                            items:
                              type: string
                              maxLength: 253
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
