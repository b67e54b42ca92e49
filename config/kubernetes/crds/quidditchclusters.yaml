# The cluster as a whole, as the leader shows it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: quidditchclusters.quidditch.io
spec:
  group: quidditch.io
  scope: Namespaced
  names:
    kind: QuidditchCluster
    listKind: QuidditchClusterList
    plural: quidditchclusters
    singular: quidditchcluster
    shortNames:
      - qcluster
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Health
          type: string
          jsonPath: .status.health
        - name: Leader
          type: string
          jsonPath: .status.leader
        - name: Nodes
          type: integer
          jsonPath: .status.nodes
        - name: Indices
          type: integer
          jsonPath: .status.indices
        - name: Unassigned
          type: integer
          jsonPath: .status.unassigned
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Reported
          type: date
          jsonPath: .status.reportedAt
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              description: Empty. Settings of the cluster are changed with quidditch-admin settings.
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                clusterUuid:
                  type: string
                health:
                  type: string
                  enum:
                    - green
                    - yellow
                    - red
                leader:
                  type: string
                  description: The node id of the leading master.
                epoch:
                  type: integer
                  format: int64
                nodes:
                  type: integer
                  description: Registered nodes that are not offline.
                indices:
                  type: integer
                unassigned:
                  type: integer
                  description: Copies of shards that are on no node.
                reportedAt:
                  type: string
                  format: date-time
                  description: Time of the leader's last report. If it is old, so is this status.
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
