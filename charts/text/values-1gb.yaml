# Values for edge nodes with 1 GB of memory. The limits of agent, fetcher and one training pod add up to 576 MiB.
# An agent can then update one model of up to 24 MiB.
priorityClass:
  create: true
agent:
  priorityClassName: tributary-serving
  # Each container requests its whole limit, so the OOM killer ranks it below every training process.
  resources:
    # The agent starts and answers sooner if it gets more CPU than a training pod, which requests 250m.
    requests: { cpu: 500m, memory: 224Mi }
    limits: { memory: 224Mi }
  fetcher:
    resources:
      requests: { cpu: 10m, memory: 96Mi }
      limits: { memory: 96Mi }
collector:
  priorityClassName: tributary-serving
training:
  defaultMemoryLimit: 256Mi
