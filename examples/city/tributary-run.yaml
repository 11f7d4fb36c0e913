# What `tributary run --allow-programs` starts beside the nodes.
programs:
  # Plays the roadside controllers, the control room and the signals.
  - { name: replay, command: [tributary, replay, city] }
  # The cloud application. It prints the address of its page.
  - { name: app, command: [node, --disable-warning=ExperimentalWarning, app/main.ts] }
