# Registered nodes, as the leader shows them. Nothing is ordered here: see quidditch-admin node.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: quidditchnodes.quidditch.io
spec:
  group: quidditch.io
  scope: Namespaced
  names:
    kind: QuidditchNode
    listKind: QuidditchNodeList
    plural: quidditchnodes
    singular: quidditchnode
    shortNames:
      - qnode
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Type
          type: string
          jsonPath: .spec.nodeType
        - name: State
          type: string
          jsonPath: .status.state
        - name: Copies
          type: integer
          jsonPath: .status.copies
        - name: Intent
          type: string
          jsonPath: .status.intent
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.message
        - name: Address
          type: string
          jsonPath: .spec.address
          priority: 1
        - name: Version
          type: string
          jsonPath: .spec.version
          priority: 1
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          required:
            - spec
          properties:
            spec:
              type: object
              description: As what the node registered.
              required:
                - nodeId
              properties:
                nodeId:
                  type: string
                nodeType:
                  type: string
                tier:
                  type: string
                version:
                  type: string
                address:
                  type: string
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                state:
                  type: string
                  enum:
                    - HEALTHY
                    - DEGRADED
                    - UNHEALTHY
                    - OFFLINE
                message:
                  type: string
                  description: Why the state is what it is; empty when healthy.
                copies:
                  type: integer
                  description: Copies of shards on this node.
                intent:
                  type: string
                  description: What an operator wants of the node, such as drain.
                version:
                  type: integer
                  format: int64
                  description: Version of the cluster state that this was found in.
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
