# Changes the checkout in the working directory into the module that "go install" gets:
#   sh installable.sh PROGRAM-VERSION
# The plugins must have been built.
set -eu
version=$1
sources=$(packaging/sources)

# The programs embed only the packed copy of a plugin.
rm -rf .cache plugins/dist/*.wasm

# go install passes no -ldflags.
for file in $(grep -l '^var version = "' cmd/*/*.go); do
	sed -e "s/^var version = \".*\"/var version = \"$version\"/" \
		-e "s/^var sourceSum string/var sourceSum = \"$sources\"/" "$file" >"$file.new"
	mv "$file.new" "$file"
done
