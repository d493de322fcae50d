# One VM has an invented key, an HA VM has VirGL, and a third VM has args that wait for its next start.
# The plan warns of the first two and the drain goes on; the recovery status also names the third, because a start applies them.
# Otherwise a setting of a later Proxmox would pass as harmless.

nodes 3
soak 1m
recovery
vm 101 on pve1
vm 102 on pve1 ha
vm 103 on pve1
give 101 setting accelerator0 1
give 102 setting vga virtio-gl
give 103 pending args -kernel /srv/kernel only-on pve1
at 1m recovery cards
at 2m ask drain pve1 yes
after handed-over 1m ask done
until closed
expect says "accelerator0 (unknown to pitlane)"
expect warned target-in-doubt guest=101
expect warned target-in-doubt guest=102
expect never warned target-in-doubt guest=103
expect says "yellow 102"
expect says "yellow 103"
expect journal handed-over
expect guests as before
