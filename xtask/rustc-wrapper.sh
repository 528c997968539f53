#!/usr/bin/env bash
# Compiles test targets incrementally and without optimisation. The libraries that they link keep
# their profile, which has one setting for all targets of a package. xtask sets RUSTC_WRAPPER to this
# file. Cargo does not record that variable, so builds with and without it reuse each other.
#
# Not sh: dash drops variables such as CARGO_BIN_EXE_spinglass-lab.
set -eu

is_test=false is_incremental=false out_dir='' previous=''
for argument; do
    case $argument in
        --test) is_test=true ;;
        incremental=*) is_incremental=true ;;
    esac
    if [ "$previous" = --out-dir ]; then out_dir=$argument; fi
    previous=$argument
done

# The test target of spinglass-simtest holds the simulator, in which its tests spend their time.
if $is_test && [ "${CARGO_PKG_NAME-}" != spinglass-simtest ]; then
    # The last of each option counts.
    set -- "$@" -C opt-level=0 -C codegen-units=256
    $is_incremental || set -- "$@" -C "incremental=${out_dir%/*}/incremental"
fi
exec ${NEXT_RUSTC_WRAPPER:+"$NEXT_RUSTC_WRAPPER"} "$@"
