// Everything a vertex program needs: include this, write a struct, hand it to Engine.
#pragma once

#include "core/mpi/communicator.hpp"
#include "core/run/runtime.hpp"
#include "core/threads/thread_team.hpp"
#include "pregel/algorithms/functions.hpp"
#include "pregel/detail/algorithms/communities.hpp"
#include "pregel/detail/io/generators/generators.hpp"
#include "pregel/engine/engine.hpp"
#include "pregel/engine/serialization.hpp"
#include "pregel/formats/readers.hpp"
#include "pregel/graph/graph_builder.hpp"
#include "pregel/job/job.hpp"
#include "pregel/part/part_program.hpp"
#include "pregel/pipeline/pipeline.hpp"
#include "pregel/results/results.hpp"
