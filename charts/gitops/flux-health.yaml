# Optional fields for a Flux Kustomization that waits for Tributary's objects. Without them, Flux times out on a wait
# that the manifest asks for, and on a rollout that has missed its deadline. Flux itself checks observedGeneration.
spec:
  healthCheckExprs:
    - apiVersion: tributary.dev/v1alpha1
      kind: FederatedRound
      current: &current >-
        status.conditions.exists(c, c.type == 'Ready' && (c.status == 'True' || c.reason in
        ['Suspended', 'OutsideWindow', 'Paused', 'AwaitingPin', 'AwaitingConfirmation', 'WaitingForWindow']))
      failed: &failed >-
        status.conditions.exists(c, (c.type == 'Stalled' && c.status == 'True') ||
        (c.type == 'Ready' && c.reason == 'ProgressDeadlineExceeded'))
    - apiVersion: tributary.dev/v1alpha1
      kind: EdgeModel
      current: *current
      failed: *failed
