/* Adapts the classifiers of XGBoost, LightGBM and scikit-learn, which return a label beside the scores of the classes. */
import { formatList } from '#util/text/shorten.ts'
import { parseDescription } from '../../data/data-description.ts'
import { ints, type Node, quote } from '../../graph/graph.ts'
import type { Model } from '../../onnx/read.ts'

const TREES = 'ai.onnx.ml.TreeEnsembleClassifier'
const CLASSIFIERS = new Set([TREES, 'ai.onnx.ml.LinearClassifier'])

/** Returns the output with the scores, if the model's only other output is the label. */
export function findClassScores({ nodes, outputs }: Model): string | undefined {
  const scores = new Set<string>()
  for (const node of nodes) {
    const derived = node.inputs.some((name) => scores.has(name)) ? node.outputs : []
    for (const name of CLASSIFIERS.has(node.op) ? node.outputs.slice(1) : derived) scores.add(name)
  }
  const [found, other] = outputs.filter(({ name }) => scores.has(name))
  return outputs.length === 2 && !other ? found?.name : undefined
}

/** Compiled graphs hold no texts. Evaluation reads only the scores, so numbers can stand in for the labels. */
export function withNumberedClasses(model: Model): Model {
  const nodes = model.nodes.map((node): Node => {
    const { classlabels_strings: labels, ...others } = node.attributes
    if (!CLASSIFIERS.has(node.op) || labels?.kind !== 'strings') return node
    const name = node.op === TREES ? 'classlabels_int64s' : 'classlabels_ints'
    return { ...node, attributes: { ...others, [name]: ints([...labels.value.keys()]) } }
  })
  return { ...model, nodes }
}

/** Nodes compare a label with the position of a score, so the metrics are wrong if the orders differ. */
export function warnAboutClassOrder({ nodes, dataDescription }: Model): string[] {
  const { attributes = {} } = nodes.find(({ op }) => CLASSIFIERS.has(op)) ?? {}
  const labels =
    attributes['classlabels_strings'] ?? attributes['classlabels_int64s'] ?? attributes['classlabels_ints']
  if (labels?.kind !== 'strings' && labels?.kind !== 'ints') return []
  const own = labels.value.map(String)
  const declared = parseDescription(dataDescription)?.classes ?? [...own.keys()].map(String)
  if (declared.every((name, index) => name === own[index] || !own.includes(name))) return []
  return [
    `the model scores the classes ${formatList(own.map(quote), 10)}: list them in this order in the EdgeModel's outputs[0].classes`,
  ]
}
