# Generated from crds/ by `make generate`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: sites.tributary.dev
spec:
  group: tributary.dev
  scope: Cluster
  names:
    kind: Site
    listKind: SiteList
    plural: sites
    singular: site
    shortNames:
      - tsite
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Reason of the Ready condition.
        - name: Version
          type: string
          jsonPath: .status.version
          description: Release of Tributary at the site.
        - name: Last-Contact
          type: date
          jsonPath: .status.lastContactTime
          description: Time since the site disconnected.
        - name: Problem
          type: string
          jsonPath: .status.problems[0].reason
          description: The first problem.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      schema:
        openAPIV3Schema:
          type: object
          description: A machine outside the cluster that trains and serves under the policy of its owner.
          required:
            - spec
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 63
              message: "metadata.name must have at most 63 characters: it is also a label"
              messageExpression: "'\"' + self.metadata.name + '\": metadata.name must have at most 63 characters: it is also
                a label'"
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
                publicKey:
                  type: string
                  maxLength: 43
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[A-Za-z0-9_-]{43}$')
                      message: must be the key that tributary join has printed
                      messageExpression: "'\"' + self + '\": must be the key that tributary join has printed'"
                  description: The site's Ed25519 public key, in base64url.
                namespaces:
                  minItems: 1
                  maxItems: 64
                  type: array
                  items:
                    type: string
                    maxLength: 63
                    x-kubernetes-validations:
                      - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                        message: must be the name of a namespace
                        messageExpression: "'\"' + self + '\": must be the name of a namespace'"
                  x-kubernetes-list-type: set
                  description: Namespaces whose campaigns and models may select the site. The site can download every model in
                    these namespaces.
              required:
                - publicKey
                - namespaces
              description: Who the site is, and what it may reach.
            status:
              type: object
              properties:
                observedGeneration:
                  description: metadata.generation that this status was computed for; -1 until first reconciled.
                  type: integer
                  minimum: -1
                conditions:
                  description: The condition Ready is True while the site is connected.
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
                lastContactTime:
                  description: When the site disconnected. Absent while it is Ready.
                  type: string
                  format: date-time
                version:
                  type: string
                  maxLength: 64
                  description: Release of Tributary at the site.
                serves:
                  description: False if the site's policy turns serving off. In that case, no EdgeModel selects the site.
                  type: boolean
                collects:
                  description: True if the site's owner has configured sensors there. Only then is the site offered campaigns
                    that train on a sensor's data.
                  type: boolean
                problems:
                  description: Problems that concern the whole site.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      reason:
                        type: string
                        maxLength: 64
                        description: ReleaseTooOld, PolicyInvalid, ProfileInvalid, AgentFailing, CollectorFailing, AwaitingAcceptance,
                          DocumentRejected, DiskUnusable, TooManyCampaigns or HubUnreachable.
                      message:
                        type: string
                        maxLength: 512
                        description: Details.
                    required:
                      - reason
                      - message
                campaigns:
                  description: The unfinished campaigns that select the site.
                  maxItems: 64
                  type: array
                  items:
                    type: object
                    properties:
                      namespace:
                        type: string
                        maxLength: 63
                        description: Namespace of the FederatedRound.
                      name:
                        type: string
                        maxLength: 253
                        description: Name of the FederatedRound.
                      uid:
                        type: string
                        maxLength: 64
                        description: UID of the FederatedRound.
                      terms:
                        type: string
                        maxLength: 71
                        description: Hash of the settings offered to the site. If they change, the site must answer again.
                      state:
                        type: string
                        enum:
                          - Offered
                          - AwaitingApproval
                          - Accepted
                          - Refused
                        description: "The site's answer: AwaitingApproval, Accepted or Refused. Offered means no answer yet."
                      since:
                        type: string
                        format: date-time
                        description: When the state began.
                      message:
                        type: string
                        maxLength: 512
                        description: Why the site has refused, or why its training process is not running.
                      identityKey:
                        type: string
                        maxLength: 43
                        description: The site's public key for secure aggregation in this campaign.
                    required:
                      - namespace
                      - name
                      - uid
                      - terms
                      - state
                      - since
                preflight:
                  type: string
                  maxLength: 8192
                  description: The site's answer to a running `tributary preflight`, as JSON.
              description: Observed state.
              default:
                observedGeneration: -1
