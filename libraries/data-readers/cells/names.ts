// Recognizes the names of columns that number rows, people or machines.

const ID_NAME = /(?:^|[\W_])(?:id|uuid|guid)$|^id[\W_]|^(?:index|row[\W_]?(?:number|names?)?|unnamed: \d+)$/i
const CAMEL_ID_NAME = /[a-z]I[Dd]$/
export const NUMBER = String.raw`(?:id|no|nr|nbr|num|number|code|key|name)`
const toPattern = (words: string): RegExp => new RegExp(`^(?:${words})${NUMBER}?$`)
export const PERSON = toPattern(
  'patient|subject|subj|participant|proband|person|user|customer|student|speaker|animal|mrn',
)
export const THING = toPattern('session|device|machine|sensor|unit|station')

/** The value of `--group` for rows that belong to no subjects. */
export const NO_GROUP = 'none'

export const hasIdName = (name: string): boolean => ID_NAME.test(name) || CAMEL_ID_NAME.test(name)
export const toPlain = (name: string): string => name.toLowerCase().replaceAll(/[^\p{L}\d]/gu, '')
export const isNamedLikeSubject = (name: string): boolean =>
  hasIdName(name) || [PERSON, THING].some((words) => words.test(toPlain(name)))
