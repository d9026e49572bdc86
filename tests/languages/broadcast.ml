(* A node for the broadcast challenges. A thread sends each peer its unacknowledged values.
   With --flood, the node sends each value once, without retries. *)
module Values = Set.Make (Int)

let flood = Array.mem "--flood" Sys.argv
let lock = Mutex.create ()
let me = ref ""
let seen = ref Values.empty
let unacknowledged : (string, Values.t) Hashtbl.t = Hashtbl.create 8

let send dest body =
  Printf.printf {|{"src":"%s","dest":"%s","body":{%s}}|} !me dest body;
  print_newline ()

let list values =
  "[" ^ String.concat "," (List.map string_of_int (Values.elements values)) ^ "]"

let gossip peer values =
  if not (Values.is_empty values) then
    send peer ({|"type":"gossip","values":|} ^ list values)

let rec gossip_to_all () =
  Thread.delay 0.2;
  Mutex.lock lock;
  Hashtbl.iter gossip unacknowledged;
  Mutex.unlock lock;
  gossip_to_all ()

let learn values =
  let fresh = Values.diff values !seen in
  seen := Values.union !seen fresh;
  if flood then Hashtbl.iter (fun peer _ -> gossip peer fresh) unacknowledged;
  Hashtbl.filter_map_inplace (fun _ missing -> Some (Values.union missing fresh)) unacknowledged

(* Returns the value of a field. OCaml has no JSON parser, and these messages need no complete one. *)
let field line name =
  let value = {|: *\("[^"]*"\|\[[^]]*\]\|[0-9]+\)|} in
  match Str.search_forward (Str.regexp ("\"" ^ name ^ "\"" ^ value)) line 0 with
  | _ -> Str.matched_group 1 line
  | exception Not_found -> ""

let items = Str.split (Str.regexp {|[][", ]+|})
let text line name = String.concat "" (items (field line name))

let handle line =
  let src = text line "src" and kind = text line "type" in
  let values = Values.of_list (List.map int_of_string (items (field line "values"))) in
  let reply more =
    send src (Printf.sprintf {|"type":"%s_ok","in_reply_to":%s%s|} kind (field line "msg_id") more)
  in
  match kind with
  | "init" ->
      me := text line "node_id";
      let peers = List.filter (( <> ) !me) (items (field line "node_ids")) in
      List.iter (fun peer -> Hashtbl.replace unacknowledged peer Values.empty) peers;
      if not flood then ignore (Thread.create gossip_to_all ());
      reply ""
  | "broadcast" ->
      learn (Values.singleton (int_of_string (field line "message")));
      reply ""
  | "read" -> reply ({|,"messages":|} ^ list !seen)
  | "gossip" ->
      learn values;
      send src ({|"type":"gossip_ok","values":|} ^ list values)
  | "gossip_ok" ->
      Hashtbl.replace unacknowledged src (Values.diff (Hashtbl.find unacknowledged src) values)
  | _ -> reply ""

let () =
  try
    while true do
      let line = read_line () in
      Mutex.lock lock;
      handle line;
      Mutex.unlock lock
    done
  with End_of_file -> exit 0
