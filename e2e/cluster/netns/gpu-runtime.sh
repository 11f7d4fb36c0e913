#!/usr/bin/env bash
# runc wrapper that mounts the node's Vulkan driver into each container, as GPU vendors' runtimes do.
set -euo pipefail
driver=/srv/vulkan
mount='{"destination":"/usr/share/vulkan/icd.d","type":"bind","source":"'$driver'","options":["rbind","ro"]}'
before=
for word in "$@"; do
  if [ "$before" = --bundle ] && [ -d "$driver" ]; then sed -i "s|\"mounts\":\[|&$mount,|" "$word/config.json"; fi
  before=$word
done
exec runc "$@"
