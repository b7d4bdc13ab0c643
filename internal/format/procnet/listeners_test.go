package procnet

import (
	"maps"
	"strings"
	"testing"
)

const unixTable = `Num       RefCount Protocol Flags    Type St Inode Path
0000000000000000: 00000002 00000000 00010000 0001 01 11 /run/app.sock
0000000000000000: 00000003 00000000 00000000 0001 03 12 /run/app.sock
0000000000000000: 00000002 00000000 00010000 0001 01 13 @abstract
0000000000000000: 00000002 00000000 00010000 0001 01 14 /run/user/1000/bus
0000000000000000: 00000003 00000000 00000000 0001 03 15
`

func TestOnlyTheListeningSocketFilesOfServicesCount(t *testing.T) {
	if got := socketFiles(unixTable); !maps.Equal(got, map[string]string{"11": "/run/app.sock"}) {
		t.Errorf("the files are %v", got)
	}
}

func FuzzSocketFiles(f *testing.F) {
	f.Add(unixTable)
	f.Fuzz(func(t *testing.T, table string) {
		for inode, file := range socketFiles(table) {
			if file == "" || !strings.Contains(table, file) || !strings.Contains(table, inode) {
				t.Errorf("socket %q has the file %q", inode, file)
			}
		}
	})
}
