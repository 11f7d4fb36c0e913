/**
 * Returns a regular expression for a name in a path. It cannot start with a dot, so a path cannot escape its directory.
 * It has no $, because the kubelet would expand $(NAME) in the pod's environment.
 */
export function toSegment(alsoExcluded: string): string {
  const excluded = String.raw`/$\x00-\x1f\x7f-\x9f` + alsoExcluded
  return `[^.${excluded}][^${excluded}]*`
}
