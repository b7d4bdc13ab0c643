# prepare.sh CHECKOUT WORK VERSION makes WORK/custom, a catalog with a type that is built with the SDK of a release
# and exported by its tools.
set -eu
checkout=$1
example=$checkout/tools/tests/owntype/testdata
cd "$2"
cp -r "$example/catalog" custom
cp -r "$example/guest" guest
type=$PWD/custom/plugins/x_note
cd guest
rm -f entry.go.txt # another variant of the type
for file in *.txt */*.txt; do mv "$file" "${file%.txt}"; done
mkdir -p .new/hosts
"$checkout/bin/gyrum" plugin new x_new --catalog .new # it writes the SDK
printf 'module example.org/note\ngo 1.26.0\nrequire gyrum.ai/plugins v0.0.0\n' >go.mod
echo 'replace gyrum.ai/plugins => ./.new/plugins/sdk' >>go.mod
for phase in observe apply; do
	GOWORK=off GOFLAGS= GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -trimpath -buildvcs=false -ldflags='-s -w -buildid=' \
		-o "$type/$phase.wasm" "./$phase"
done
cd ..

# Fields with each kind of constraint that type.json can express.
sed -i -e 's/^package gyrum$/&\n\nimport "list"/' -e '/type!: "x_note"/a\
		// Words to find the note by.\
		tags?: list.MinItems(1) \& [...string \& !=""]\
		// Its place in a list.\
		rank?: int \& >=1 \& <=9\
		// Further data.\
		extra?: {[=~"^[a-z]+$"]: string}' "$type/type.cue"
if dpkg --compare-versions "$3" ge 0.8.0; then
	echo 'package note' >"$type/note.go" # the export records a digest of such files
	sed -i '/type!: "x_note"/a\
		// How often to print it.\
		copies: *3 | int \& >=1' "$type/type.cue"
fi
if [ -e "$checkout/bin/gyrum-eval" ]; then
	"$checkout/bin/gyrum" plugin export --catalog custom
else
	go -C "$checkout" run ./tools/schemagen -catalog "$PWD/custom"
fi
minisign -G -W -p custom/minisign.pub -s minisign.key
minisign -S -s minisign.key -m "$type/observe.wasm" "$type/apply.wasm"

# The host also needs the release's units, if it has any.
if [ -d "$checkout/packaging/units" ]; then
	cp -r "$checkout/packaging/units" units
	cp "$checkout/packaging/etc/default/gyrum" default
fi
