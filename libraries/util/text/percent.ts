/** An average of shares that are all 1 can miss 1 by a rounding error. */
const ALMOST_ALL = 1 - 1e-12

/** Returns "12.5 %". Only none and all appear as 0 % and 100 %, so that one case in thousands stays visible. */
export function formatPercent(share: number, decimals: 0 | 1 = 1): string {
  const text = (100 * share).toFixed(decimals)
  const step = 1 / 10 ** decimals
  if (Number(text) === 0 && share > 0) return `<${step} %`
  if (Number(text) === 100 && share < ALMOST_ALL) return `>${100 - step} %`
  return `${text} %`
}
