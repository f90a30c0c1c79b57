# Runs zmqim-backup every night in each pod of the cluster `shop`. Put in your cluster's name, its
# pods in the Role, and their number in `completions`. The pods need the image `--target backup`,
# `zmqim render --backup-gb`, and restic's variables in the Secret `shop-secrets`. A topology with
# [backup] needs no CronJob: docs/operate/backup.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop-backup
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop-backup
rules:
  - apiGroups: [""]
    resources: [pods, pods/exec]
    resourceNames: [shop-0, shop-1, shop-2]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop-backup
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: shop-backup}
subjects:
  - {kind: ServiceAccount, name: shop-backup}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: shop-backup
spec:
  schedule: "0 4 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # One pod after the other. A failed backup does not hold back the next pod.
      completionMode: Indexed
      completions: 3
      parallelism: 1
      backoffLimitPerIndex: 1
      activeDeadlineSeconds: 82800
      template:
        spec:
          serviceAccountName: shop-backup
          restartPolicy: Never
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            seccompProfile: {type: RuntimeDefault}
          # A backup needs the control sockets of its pod. `zmqim render --backup-gb` adds /backup.
          containers:
            - name: kubectl
              image: registry.k8s.io/kubectl:v1.34.0
              command:
                [kubectl, exec, shop-$(JOB_COMPLETION_INDEX), --,
                 zmqim-backup, /srv/zmqim-data, /backup/zmqim]
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
