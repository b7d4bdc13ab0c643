# The Go settings of the Makefile and of all scripts. A go command with other settings compiles every package again, so
# you can source this file in your shell too.

# The linker discards the debug information, so the compiler need not write it.
build_flags='-trimpath -buildvcs=false -gcflags=all=-dwarf=false'
case " ${GOFLAGS:-} " in
*" $build_flags "*) ;;
*) export GOFLAGS="${GOFLAGS:+$GOFLAGS }$build_flags" ;;
esac
export CGO_ENABLED=0
