// Adds the text of the ATTENTION column to each status that a reconciler decides on.
export function withAttention<Decision extends { status?: { attention?: string | undefined } }>(
  decision: Decision,
  summarize: (status: NonNullable<Decision['status']>) => string | undefined,
): Decision {
  if (!decision.status) return decision
  // The new status may be a copy of the previous one, so drop its old text.
  const { attention: _previous, ...status } = decision.status
  const attention = summarize(decision.status)
  return { ...decision, status: { ...status, ...(attention && { attention }) } }
}
