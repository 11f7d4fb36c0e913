# Argo CD health checks for Tributary's kinds. A CampaignRecord has no status, so it needs none.
#   kubectl -n argocd patch configmap argocd-cm --type merge --patch-file argocd-health.yaml
data:
  resource.customizations.health.tributary.dev_FederatedRound: &check |
    -- Reasons for a wait that the manifest asks for.
    local intended = {
      Suspended = true, OutsideWindow = true,
      Paused = true, AwaitingPin = true, AwaitingConfirmation = true, WaitingForWindow = true,
    }
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local ready, stalled = conditions.Ready, conditions.Stalled
    if ready == nil or status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not processed the latest change yet." }
    end
    local health = "Progressing"
    if ready.status == "True" then
      health = "Healthy"
    elseif (stalled and stalled.status == "True") or ready.reason == "ProgressDeadlineExceeded" then
      health = "Degraded"
    elseif intended[ready.reason] then
      health = "Suspended"
    end
    return { status = health, message = ready.reason .. ": " .. ready.message }
  resource.customizations.health.tributary.dev_EdgeModel: *check
  resource.customizations.health.tributary.dev_DeviceProfile: *check
  resource.customizations.health.tributary.dev_PrivacyBudget: *check
