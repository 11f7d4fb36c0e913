// Lets nodes with very few samples learn their scales.
import { extendCampaign, type Proposal } from './proposal.ts'

/** Half of these are enough for the survey's default, after some samples are held out or fill a window. */
const ENOUGH_ROWS = 40
const FEWEST_SAMPLES = 5

/** By default, a small node reports no statistics. If all nodes are small, the campaign could not start. */
export function withSmallSurvey(proposal: Proposal): Proposal {
  const { inputs = [], outputs = [] } = proposal.model.fields
  const scaled = [...inputs.flatMap(({ columns = [] }) => columns), ...outputs]
  const rows = Math.max(...proposal.rows.values())
  if (rows >= ENOUGH_ROWS || !scaled.some(({ scale }) => scale?.type === 'Standard')) return proposal
  const minSamples = Math.max(FEWEST_SAMPLES, Math.floor(rows / 2))
  const warning = `the largest node has only ${rows} samples, so survey.minSamples is lowered to ${minSamples}; the mean of so few says more about each one`
  return extendCampaign(
    { ...proposal, warnings: [...proposal.warnings, warning] },
    {
      fields: { survey: { minSamples } },
      comments: { survey: 'The nodes are too small for the default, which protects them better.' },
    },
  )
}
