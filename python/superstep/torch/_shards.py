"""A rank's part of a DTensor as plain values, and the part for another number of ranks."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import torch

from .. import _runtime
from .._runtime import InputError

KIND = "superstep kind"
SHARD = "shard"


def is_shard(value: Any) -> bool:
    """Whether it is a result of described()."""
    return isinstance(value, dict) and value.get(KIND) == SHARD


def described(tensor: Any, where: str, meshes: Sequence[Any]) -> dict[str, Any]:
    """`meshes` are those of the kept models."""
    if tensor.device_mesh not in meshes:
        raise InputError(f"{where} cannot be kept: it is a DTensor on a mesh that no kept model has")
    placements: list[tuple[Any, ...]] = []
    for placement in tensor.placements:
        kind = type(placement).__name__
        arguments = {"Replicate": (), "Shard": ("dim",), "Partial": ("reduce_op",), "_StridedShard": ("dim", "split_factor")}
        if kind not in arguments:
            raise InputError(f"{where} cannot be kept: it has the placement {placement}")
        placements.append((kind, {name: getattr(placement, name) for name in arguments[kind]}))
    return {KIND: SHARD, "local": tensor.detach().to_local(), "shape": tuple(tensor.shape), "stride": tuple(tensor.stride()),
            "mesh": list(meshes).index(tensor.device_mesh), "mesh_shape": tuple(tensor.device_mesh.shape), "placements": placements}


def restored(shard: dict[str, Any], meshes: Sequence[Any]) -> Any:
    """The DTensor. Local."""
    from torch.distributed.tensor import DTensor, placement_types

    mesh = meshes[shard["mesh"]] if shard["mesh"] < len(meshes) else None
    if mesh is None or tuple(mesh.shape) != shard["mesh_shape"]:
        raise InputError(f"its shards are of a mesh of the shape {shard['mesh_shape']}, which this job has not")
    placements = [getattr(placement_types, kind)(**arguments) for kind, arguments in shard["placements"]]
    return DTensor.from_local(shard["local"], mesh, placements, run_check=False, shape=torch.Size(shard["shape"]), stride=shard["stride"])


def resharded(shards: Sequence[dict[str, Any]]) -> dict[str, Any]:
    """This rank's, from those of all ranks of an earlier job. Local."""
    first = shards[0]
    kind, arguments = first["placements"][0]
    if first["mesh_shape"] != (len(shards),) or kind not in ("Shard", "Replicate"):
        raise InputError(f"shards of a mesh of the shape {first['mesh_shape']} need the same {len(shards)} ranks, not {_runtime.size()}")
    if kind == "Replicate":
        return {**first, "local": first["local"].clone(), "mesh_shape": (_runtime.size(),)}
    dimension = arguments["dim"]
    length = math.ceil(first["shape"][dimension] / _runtime.size())  # as torch.chunk() cuts
    begin, pieces = _runtime.rank() * length, []
    for shard in shards:
        pieces.append(shard["local"].movedim(dimension, 0)[max(0, begin):max(0, begin + length)].movedim(0, dimension))
        begin -= shard["local"].shape[dimension]
    return {**first, "local": torch.cat(pieces, dimension), "mesh_shape": (_runtime.size(),)}
