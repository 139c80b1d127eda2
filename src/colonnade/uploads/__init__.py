"""What commands do with uploaded files: check the room, copy them, unmount them. Servers get components/uploads/."""
