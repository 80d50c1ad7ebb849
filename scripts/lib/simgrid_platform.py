"""Writes SimGrid's description of a cluster, and the list of the ranks' hosts, for scripts/simulate.sh."""

import argparse
import math
import pathlib
import re
import sys

RATES = {"kbit": 1e3, "mbit": 1e6, "gbit": 1e9}
TIMES = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1}
DOCUMENT_TYPE = '<!DOCTYPE platform SYSTEM "https://simgrid.org/simgrid.dtd">'  # a name; nothing is fetched
WITHIN_HOST = 'loopback_bw="10GBps" loopback_lat="200ns"'


def refuse(reason):
    print(f"simulate.sh: error: {reason}", file=sys.stderr)
    sys.exit(2)


def quantity(option, text, units):
    found = re.fullmatch(r"(\d+(?:\.\d+)?)([a-z]+)", text.lower())
    if not found or found[2] not in units or float(found[1]) == 0:
        refuse(f"{option} {text}: a number above 0 and one of {', '.join(units)}")
    return float(found[1]) * units[found[2]]


def count(option, text):
    return int(text) if text.isdecimal() and 0 < int(text) < 1 << 31 else refuse(f"{option} {text}: a number from 1 on")


def sides(hosts, dimensions):
    """Nearly equal numbers whose product is at least `hosts`, largest first."""
    if dimensions == 0:
        return []
    side = 2 ** math.ceil(math.log2(hosts) / dimensions)
    return [side, *sides(math.ceil(hosts / side), dimensions - 1)]


def shape(topology, hosts):
    """The hosts that such a network has, of which the first are used, and its attributes."""
    if topology == "fat-tree":  # leaves and spines, with as many links up as down
        per_leaf, leaves = sides(hosts, 2)
        return per_leaf * leaves, f'topology="FAT_TREE" topo_parameters="2;{per_leaf},{leaves};1,{per_leaf};1,1"'
    if topology == "torus":
        lengths = [max(2, side) for side in sides(hosts, 3)]
        return math.prod(lengths), f'topology="TORUS" topo_parameters="{",".join(map(str, lengths))}"'
    if topology == "dragonfly":  # SimGrid wants a router of the first chassis for each other group
        routers, per_router, chassis, groups = sides(hosts, 4)
        return (routers * per_router * chassis * groups,
                f'topology="DRAGONFLY" topo_parameters="{groups},4;{chassis},3;{routers},1;{per_router}"')
    return (hosts, "") if topology == "cluster" else refuse(f"--topology {topology}: cluster, fat-tree, torus or dragonfly")


def speeds_in(path, hosts):
    try:
        speeds = [float(word) for word in pathlib.Path(path).read_text(encoding="ascii").split()]
    except (OSError, ValueError) as error:
        refuse(f"--speeds {path}: {error}")
    if len(speeds) != hosts or not all(0 < speed < math.inf for speed in speeds):
        refuse(f"--speeds {path}: {hosts} numbers above 0, one for each host")
    return speeds


def switch_of_unequal_hosts(speeds, cores, link, shared_cores):
    lines = ['<zone id="cluster" routing="Cluster">']
    if shared_cores is not None:  # libcore/simulation/simulated_system.cpp knows the name
        lines += [f'<host id="shared-cores" speed="1Gf" core="{count("--shared-cores", shared_cores)}"/>']
    for host, speed in enumerate(speeds):
        lines += [f'<host id="host{host}" speed="{speed}Gf" core="{cores}"/>',
                  f'<link id="link{host}" bandwidth="{link[0]}" latency="{link[1]}" sharing_policy="SPLITDUPLEX"/>',
                  f'<host_link id="host{host}" up="link{host}_UP" down="link{host}_DOWN"/>']
    return "\n".join([*lines, "</zone>"])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for option, usual in (("--hosts", "16"), ("--ranks-per-host", "1"), ("--rate", "10gbit"), ("--latency", "5us"),
                          ("--topology", "cluster"), ("--speeds", None), ("--shared-cores", None),
                          ("platform", None), ("host_list", None)):
        parser.add_argument(option, default=usual)
    options = parser.parse_args()
    hosts, cores = count("--hosts", options.hosts), count("--ranks-per-host", options.ranks_per_host)
    # A message between two hosts of a switch crosses two links.
    link = f"{quantity('--rate', options.rate, RATES) / 8}Bps", f"{quantity('--latency', options.latency, TIMES) / 2}s"
    present, attributes = shape(options.topology, hosts)
    if options.speeds or options.shared_cores is not None:
        if attributes or cores > 1 or (options.speeds and options.shared_cores):
            refuse("--speeds and --shared-cores go with the topology cluster and one rank a host, and not with each other")
        speeds = speeds_in(options.speeds, hosts) if options.speeds else [1] * hosts
        network = switch_of_unequal_hosts(speeds, cores, link, options.shared_cores)
    else:
        network = (f'<cluster id="cluster" prefix="host" suffix="" radical="0-{present - 1}" speed="1Gf" core="{cores}" '
                   f'bw="{link[0]}" lat="{link[1]}" sharing_policy="SPLITDUPLEX" {WITHIN_HOST} {attributes}/>')
    pathlib.Path(options.platform).write_text(
        f'<?xml version="1.0"?>\n{DOCUMENT_TYPE}\n<platform version="4.1">\n{network}\n</platform>\n', encoding="ascii")
    pathlib.Path(options.host_list).write_text("".join(f"host{host}\n" * cores for host in range(hosts)), encoding="ascii")


if __name__ == "__main__":
    main()
