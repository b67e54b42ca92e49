# Indices. An object that somebody creates is a wish, which the masters carry out and answer in its
# status. Every other index has a view: an object that the leader makes and keeps up.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: quidditchindices.quidditch.io
spec:
  group: quidditch.io
  scope: Namespaced
  names:
    kind: QuidditchIndex
    listKind: QuidditchIndexList
    plural: quidditchindices
    singular: quidditchindex
    shortNames:
      - qidx
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
      additionalPrinterColumns:
        - name: Index
          type: string
          jsonPath: .status.index
        - name: State
          type: string
          jsonPath: .status.state
        - name: Health
          type: string
          jsonPath: .status.health
        - name: Shards
          type: integer
          jsonPath: .spec.shards
        - name: Replicas
          type: integer
          jsonPath: .status.replicas
        - name: Active
          type: string
          jsonPath: .status.active
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Deletion
          type: string
          jsonPath: .spec.deletionPolicy
          priority: 1
        - name: Message
          type: string
          jsonPath: .status.message
      schema:
        openAPIV3Schema:
          type: object
          required:
            - spec
          properties:
            spec:
              type: object
              description: What the index should be. Each change is carried out once, as a whole.
              required:
                - shards
              properties:
                index:
                  type: string
                  minLength: 1
                  maxLength: 255
                  description: Name of the index in the cluster; that of this object when absent.
                shards:
                  type: integer
                  minimum: 1
                  maximum: 1024
                  description: Number of primary shards. It cannot be changed later.
                replicas:
                  type: integer
                  minimum: 0
                  maximum: 32
                  default: 1
                  description: Number of copies of each shard besides its primary.
                refreshInterval:
                  type: string
                  maxLength: 255
                  description: >-
                    Time until a document can be found, such as 1s. As it is when absent; data nodes
                    decide for a new index.
                codec:
                  type: string
                  maxLength: 255
                  description: >-
                    Compression of documents, such as default or best_compression. As it is when
                    absent.
                deletionPolicy:
                  type: string
                  enum:
                    - Delete
                    - Retain
                  default: Delete
                  description: >-
                    Delete: the index and all its documents are deleted with this object. Retain:
                    the index stays, and the leader makes another object that shows it.
                settings:
                  type: object
                  maxProperties: 1000
                  additionalProperties:
                    type: string
                    maxLength: 8192
                  description: >-
                    Other settings of the index by OpenSearch's flat names, such as
                    index.routing.allocation.total_shards_per_node. One that is removed here goes
                    back to its default.
                mappings:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  description: >-
                    Fields of documents in OpenSearch's form, under properties: type, index, store,
                    analyzer and properties of each. They are given when an index is created.
              x-kubernetes-validations:
                - rule: self.shards == oldSelf.shards
                  message: >-
                    the number of shards is fixed when an index is created; create another index
                    instead
                - rule: >-
                    has(self.index) == has(oldSelf.index) && (!has(self.index) || self.index ==
                    oldSelf.index)
                  message: an object stays with its index; create another object for another index
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: Generation of the spec that this status is an answer to.
                index:
                  type: string
                uuid:
                  type: string
                  description: The index that this object stands for, whatever has its name later.
                state:
                  type: string
                  enum:
                    - CREATING
                    - ACTIVE
                    - DELETING
                    - ERROR
                health:
                  type: string
                  enum:
                    - green
                    - yellow
                    - red
                shards:
                  type: integer
                replicas:
                  type: integer
                active:
                  type: string
                  description: Active copies of all, as in 9/10.
                message:
                  type: string
                  description: Why the index is not as asked, is not ready, or has unassigned replicas.
                version:
                  type: integer
                  format: int64
                  description: Version of the cluster state that this was found in.
                givenSettings:
                  type: array
                  description: Names in spec.settings that are in force.
                  items:
                    type: string
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      reason:
                        type: string
                      message:
                        type: string
                      lastTransitionTime:
                        type: string
                        format: date-time
                      observedGeneration:
                        type: integer
                        format: int64
                shardAllocations:
                  type: array
                  maxItems: 256
                  description: Copies of shards; of many only some, first those not started.
                  items:
                    type: object
                    properties:
                      shardId:
                        type: integer
                      nodeId:
                        type: string
                      state:
                        type: string
                        enum:
                          - UNASSIGNED
                          - INITIALIZING
                          - STARTED
                          - RELOCATING
                      isPrimary:
                        type: boolean
                unlistedCopies:
                  type: integer
                  description: Number of copies that shardAllocations leaves out.
