# While these objects exist, each new master or data node starts after 60 s, as during an
# image pull. The API server needs about a second to notice that they were applied or deleted.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata:
  name: slow-pods
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    objectSelector:
      matchExpressions:
        - { key: app.kubernetes.io/name, operator: In, values: [quidditch-master, quidditch-node] }
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  mutations:
    # Adds a first init container that sleeps. Its shell needs `trap`, because the process with
    # PID 1 ignores SIGTERM unless it has a handler.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (has(object.spec.initContainers) ? [] : [JSONPatch{op: "add", path: "/spec/initContainers", value: []}]) +
          [JSONPatch{op: "add", path: "/spec/initContainers/0", value: {
            "name": dyn("slow-start"),
            "image": dyn(object.spec.containers[0].image),
            "command": dyn(["sh", "-c", "trap 'exit 1' TERM; sleep 60 & wait"])
          }}]
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: slow-pods
spec:
  policyName: slow-pods
