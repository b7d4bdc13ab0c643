package procnet

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"testing"
)

// line returns a socket as the kernel prints it.
func line(local netip.AddrPort, state string) string {
	address := ""
	for word := range slices.Chunk(local.Addr().AsSlice(), 4) {
		address += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(word))
	}
	return fmt.Sprintf("   0: %s:%04X 00000000:0000 %s 00000000:00000000 00:00000000 00000000     0        0 77 1 0 100 0 0 10 0\n", address, local.Port(), state)
}

func TestWhatListens(t *testing.T) {
	local := netip.MustParseAddrPort("[::ffff:127.0.0.1]:8080")
	for _, c := range []struct {
		protocol  Protocol
		state     string
		listening bool
	}{{TCP, "0A", true}, {TCP, "01", false}, {TCP, "07", false}, {UDP, "07", true}, {UDP, "01", false}} {
		got, err := Parse(c.protocol, "  sl  local_address rem_address   st\n"+line(local, c.state))
		if want := (Socket{c.protocol, local, c.listening, "77"}); err != nil || !slices.Equal(got, []Socket{want}) {
			t.Errorf("%+v: got %+v, %v", c, got, err)
		}
	}
}

func TestAMalformedLineIsAnErrorAndHidesNoOther(t *testing.T) {
	good := line(netip.MustParseAddrPort("0.0.0.0:22"), "0A")
	for _, bad := range []string{"0: 00000000:0016 0 0A", "0: 7F:0016 0 0A 0 0 0 0 0 1", "0: 00000000:10000 0 0A 0 0 0 0 0 1", "0: 000000000:0016 0 0A 0 0 0 0 0 1"} {
		if got, err := Parse(TCP, bad+"\n"+good); err == nil || len(got) != 1 {
			t.Errorf("%q: got %+v, %v", bad, got, err)
		}
	}
	if _, err := Read(t.TempDir(), TCP); err == nil {
		t.Error("a missing table is taken for an empty one")
	}
}

func TestReadFindsTheTestsOwnListener(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has the tables")
	}
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	sockets, err := Read("/", TCP)
	isOurs := func(s Socket) bool { return s.Listening && s.Local.String() == listener.Addr().String() }
	if err != nil || !slices.ContainsFunc(sockets, isOurs) {
		t.Errorf("%s is not found: %v", listener.Addr(), err)
	}
}

// Any address is found again, whatever precedes its line.
func FuzzParse(f *testing.F) {
	f.Add("sl\n0: 7F:50", []byte{127, 0, 0, 1}, uint16(80))
	f.Add("", []byte("0123456789abcdef"), uint16(65535))
	f.Fuzz(func(t *testing.T, before string, raw []byte, port uint16) {
		address, ok := netip.AddrFromSlice(raw)
		if !ok {
			address = netip.IPv4Unspecified()
		}
		want := Socket{TCP, netip.AddrPortFrom(address, port), true, "77"}
		got, _ := Parse(TCP, before+"\n"+line(want.Local, "0A"))
		if len(got) == 0 || got[len(got)-1] != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}
