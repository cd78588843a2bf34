# Lends spare capacity of a Kubernetes cluster (askee help operators/clusters). It has not run on one.
apiVersion: batch/v1
kind: Job
metadata:
  name: askee
spec:
  parallelism: 20
  ttlSecondsAfterFinished: 600
  podFailurePolicy:
    rules:
      # An eviction is not a failure.
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget, status: 'True' }]
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      # Time to hand over the running tasks.
      terminationGracePeriodSeconds: 90
      # The pod's first process then reaps the sandboxes' orphans.
      shareProcessNamespace: true
      containers:
        - name: askee
          image: registry.example.org/askee:latest
          # After one pod has exited with 0, the Job creates no more.
          args: [lend, /site/site.txt, --accept-terms, $(TERMS), --idle, 1m, --name, $(HOST), --evicted-exit-code, '143', --no-cache]
          env:
            - { name: TERMS, valueFrom: { secretKeyRef: { name: askee, key: terms } } }
            - { name: HOST, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          resources:
            limits: { cpu: '1', memory: 2Gi, ephemeral-storage: 12Gi }
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts:
            - { name: site, mountPath: /site, readOnly: true }
            - { name: scratch, mountPath: /tmp }
      volumes:
        - { name: site, secret: { secretName: askee } }
        - { name: scratch, emptyDir: {} }
