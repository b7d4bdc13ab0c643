package preview

import (
	"encoding/binary"
	"errors"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/services"
)

// answerNames makes every name of a machine lead to an address, although the copy reaches no name server. It must be called in the copy,
// after its changes.
func answerNames() {
	server, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return
	}
	if unix.Bind(server, &unix.SockaddrInet4{Port: 53, Addr: [4]byte{127, 0, 0, 1}}) != nil {
		_ = unix.Close(server)
		return
	}
	const own = "/dev/resolv.conf"
	declared, _ := os.ReadFile("/etc/resolv.conf") // a command may judge this file
	if os.WriteFile(own, append([]byte("nameserver 127.0.0.1\n"), declared...), 0o644) == nil {
		_ = unix.Mount(own, "/etc/resolv.conf", "", unix.MS_BIND, "") // without such a file, programs ask this address anyway
	}
	go func() {
		question := make([]byte, 512)
		for {
			n, from, err := unix.Recvfrom(server, question, 0)
			if err != nil && !errors.Is(err, unix.EINTR) {
				return
			}
			if a := nameAnswer(question[:max(0, n)]); a != nil {
				_ = unix.Sendto(server, a, 0, from) // who gets no answer asks again
			}
		}
	}()
}

// anyName is the address of every name in the copy.
var anyName = [4]byte{192, 0, 2, 1}

// nameAnswer returns the answer to a question of DNS (RFC 1035): 192.0.2.1, an address for examples, to a question for an IPv4 address,
// and no records to any other. It returns nil for what is no question.
func nameAnswer(question []byte) []byte {
	const header, typeAndClass = 12, 4
	end := header
	for end < len(question) && question[end] != 0 {
		end += 1 + int(question[end]) // a label and its length
	}
	end += 1 + typeAndClass
	if end > len(question) {
		return nil
	}
	a := append([]byte{question[0], question[1], 0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, question[header:end]...)
	if labelsOf(services.NoHost) == string(question[header:end-typeAndClass]) {
		a[3] |= 3 // no such name
	} else if binary.BigEndian.Uint16(question[end-typeAndClass:]) == 1 {
		a[7] = 1
		a = append(a, 0xc0, header, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4)
		a = append(a, anyName[:]...)
	}
	return a
}

// labelsOf returns a name as a question has it.
func labelsOf(name string) string {
	var encoded []byte
	for label := range strings.SplitSeq(name+".", ".") {
		encoded = append(encoded, byte(len(label)))
		encoded = append(encoded, label...)
	}
	return string(encoded)
}
