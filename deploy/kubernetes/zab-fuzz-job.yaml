# Fuzzes ZAB for one hour in four pods. Each pod runs its own shard of the seeds, on two cores.
#
#   kubectl create -f zab-fuzz-job.yaml
#   kubectl logs -l app.kubernetes.io/name=zab-fuzz --prefix --tail=-1
#
# A pod fails if it finds a violation. Its log then ends with a command that reproduces the failure:
# npm run -s zab -- fuzz --replay TOKEN
#
# The image must contain a built checkout of this project, or of your fork, at /zab:
#
#   FROM node:26-slim
#   WORKDIR /zab
#   COPY . .
#   RUN npm ci --ignore-scripts && npm run -s build && chown -R node /zab
#   USER node
apiVersion: batch/v1
kind: Job
metadata:
  generateName: zab-fuzz-
  labels:
    app.kubernetes.io/name: zab-fuzz
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  # Failures are deterministic, so a failed pod is not retried. The other pods continue.
  backoffLimitPerIndex: 0
  maxFailedIndexes: 4
  ttlSecondsAfterFinished: 604800
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zab-fuzz
    spec:
      restartPolicy: Never
      # On SIGTERM, the fuzzer stops and reports its partial results.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: fuzz
          image: zab:latest
          workingDir: /zab
          env:
            - name: BUDGET
              value: 1h
            # Change the seed for each run, because the same seed produces the same schedules.
            - name: SEED
              value: '1'
            - name: SHARDS
              value: '4'
          command:
            - /bin/sh
            - -c
            # JOB_COMPLETION_INDEX starts at 0, and shard numbers start at 1.
            - >-
              exec node tools/build/bootstrap.mjs zab fuzz --budget "$BUDGET" --seed "$SEED"
              --shard "$((JOB_COMPLETION_INDEX + 1))/$SHARDS" --junit /tmp/fuzz.xml
          # The fuzzer starts one worker per core of the limit, as far as they fit into the memory.
          resources:
            requests:
              cpu: '2'
              memory: 1Gi
            limits:
              cpu: '2'
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
