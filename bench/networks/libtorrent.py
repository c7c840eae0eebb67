"""Runs so many DHT nodes of libtorrent, at 64.0.0.1, 64.0.1.1 and so on, with its default limits.

Prints "ready" once they know each other.
"""
import sys
import time

import libtorrent

PORT = 6881
PATIENCE = 60  # seconds
KNOWN = 8  # nodes that each must have in its routing table


def start(address):
    return libtorrent.session({
        "listen_interfaces": f"{address}:{PORT}", "enable_dht": True, "dht_bootstrap_nodes": "",
        "enable_lsd": False, "enable_upnp": False, "enable_natpmp": False,
    })


def known(session):
    session.post_dht_stats()
    while True:
        session.wait_for_alert(1000)
        for alert in session.pop_alerts():
            if isinstance(alert, libtorrent.dht_stats_alert):
                return sum(bucket["num_nodes"] for bucket in alert.routing_table)


addresses = [f"64.0.{i}.1" for i in range(int(sys.argv[1]))]
sessions = [start(address) for address in addresses]
end = time.monotonic() + PATIENCE
while lonely := [session for session in sessions if known(session) < KNOWN]:
    if time.monotonic() > end:
        sys.exit(f"{len(lonely)} nodes know fewer than {KNOWN} others")
    for session in lonely:
        for address in addresses:
            session.add_dht_node((address, PORT))
    time.sleep(2)
print("ready", flush=True)
while True:
    time.sleep(PATIENCE)
