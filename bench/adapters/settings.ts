// Training settings for both sides. Keep them in sync with the Python scripts.
export const LORA = {
  type: 'LoRA' as const,
  rank: 8,
  alpha: 16,
  targets: ['*.query.*', '*.value.*'],
  alsoTrain: ['*classifier.*'],
}

export const TRAINING = {
  loss: { type: 'SoftmaxCrossEntropy' },
  optimizer: { type: 'Adam' },
  batchSize: 16,
} as const

export const LEARNING_RATES = { adapters: 0.002, whole: 0.0001 }
